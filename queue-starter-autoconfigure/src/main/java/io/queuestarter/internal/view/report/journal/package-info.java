/**
 * Stores the outcomes of records as pages in the report topic, and looks them up.
 */
@NullMarked
package io.queuestarter.internal.view.report.journal;

import org.jspecify.annotations.NullMarked;
