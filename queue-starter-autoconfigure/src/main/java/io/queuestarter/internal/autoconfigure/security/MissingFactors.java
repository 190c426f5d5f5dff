package io.queuestarter.internal.autoconfigure.security;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.security.authorization.AuthorizationResult;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.FactorGrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;

/**
 * Finds out whether a rule of the application wants another factor. A rule may have any
 * form, so it is asked about a stand-in of the user: first with the roles that its
 * refusals name, and then with all factors, too. Loaded only with Spring Security 7.
 */
final class MissingFactors {

	private static final String PREFIX = "FACTOR_";

	private static final List<String> USUAL = List.of(FactorGrantedAuthority.AUTHORIZATION_CODE_AUTHORITY,
			FactorGrantedAuthority.BEARER_AUTHORITY, FactorGrantedAuthority.CAS_AUTHORITY,
			FactorGrantedAuthority.OTT_AUTHORITY, FactorGrantedAuthority.PASSWORD_AUTHORITY,
			FactorGrantedAuthority.SAML_RESPONSE_AUTHORITY, FactorGrantedAuthority.WEBAUTHN_AUTHORITY,
			FactorGrantedAuthority.X509_AUTHORITY);

	/** Only its text tells what a combined rule or an expression has missed. */
	private static final Pattern WORD = Pattern.compile("[\\w:./-]+");

	/** A rule that needs several roles names one in each refusal. */
	private static final int MAX_QUESTIONS = 8;

	private MissingFactors() {
	}

	/** The refusal for a missing factor, or null if no factor is missing. */
	static @Nullable AuthorizationResult find(Authentication login,
			Function<Authentication, @Nullable AuthorizationResult> rule) {
		Set<String> named = new HashSet<>();
		for (int question = 0; question < MAX_QUESTIONS; question++) {
			AuthorizationResult result = rule.apply(named.isEmpty() ? login : standIn(login, named, false));
			if (result == null || result.isGranted()) {
				return null;
			}
			if (RoleCheck.lacksFactor(result)) {
				return result;
			}
			Set<String> before = Set.copyOf(named);
			WORD.matcher(result.toString()).results().map(MatchResult::group).forEach(named::add);
			if (named.equals(before)) {
				AuthorizationResult withFactors = rule.apply(standIn(login, named, true));
				return (withFactors == null || withFactors.isGranted()) ? result : null;
			}
		}
		return null;
	}

	private static Authentication standIn(Authentication login, Set<String> named, boolean hasAllFactors) {
		return login.toBuilder().authorities((authorities) -> {
			for (String word : named) {
				if (!word.startsWith(PREFIX)) {
					authorities.add(new SimpleGrantedAuthority(word));
					authorities.add(new SimpleGrantedAuthority("ROLE_" + word));
				}
				else if (hasAllFactors) {
					authorities.add(FactorGrantedAuthority.fromAuthority(word));
				}
			}
			if (hasAllFactors) {
				USUAL.forEach((factor) -> authorities.add(FactorGrantedAuthority.fromAuthority(factor)));
			}
		}).build();
	}

}
