package io.queuestarter.soak.check;

import java.util.List;

/**
 * The result of one rule.
 *
 * @param rule what must hold
 * @param evidence how much was checked
 * @param violations is empty if the rule holds
 */
public record Check(String rule, String evidence, List<String> violations) {

	public boolean holds() {
		return this.violations.isEmpty();
	}

}
