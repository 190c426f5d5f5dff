/**
 * The report topic: its settings, the format of its records, and reading them.
 */
@NullMarked
package io.queuestarter.internal.view.report.transport;

import org.jspecify.annotations.NullMarked;
