package io.queuestarter.internal.spring.push;

import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * The URL of a service to which a queue pushes records. Unlike {@link URI}, it knows a
 * host whose name has an underscore, as Docker's names do. The clients of Java and gRPC
 * refuse such a name, so they get its address instead.
 *
 * @param uri the URL as it was configured
 * @param port the port, or -1 if the URL names none
 */
public record PushUrl(URI uri, String host, int port) {

	private static final Pattern WITH_UNDERSCORE = Pattern.compile("(?=.*_)([\\w.-]+)(?::([0-9]{1,5})?)?");

	private static final Pattern LONG_WORD = Pattern.compile("[\\w.~-]{7,}");

	private static final int MAX_PORT = 0xffff;

	/** Returns null unless the URL has a scheme, a host, a legal port and no user. */
	public static @Nullable PushUrl of(URI uri) {
		Matcher name = WITH_UNDERSCORE.matcher(Objects.toString(uri.getRawAuthority(), ""));
		boolean hasUnderscore = name.matches();
		String host = hasUnderscore ? name.group(1) : uri.getHost();
		int port = (hasUnderscore && name.group(2) != null) ? Integer.parseInt(name.group(2)) : uri.getPort();
		return (uri.getScheme() != null && host != null && uri.getUserInfo() == null && port <= MAX_PORT)
				? new PushUrl(uri, host, port) : null;
	}

	public boolean hasUnderscore() {
		return this.uri.getHost() == null;
	}

	public boolean usesTls() {
		return this.uri.getScheme().endsWith("s");
	}

	/** Whether both have the same scheme, host and port, and so the same server. */
	public boolean hasServerOf(PushUrl other) {
		return this.uri.getScheme().equals(other.uri.getScheme()) && this.host.equalsIgnoreCase(other.host)
				&& portOrDefault() == other.portOrDefault();
	}

	/**
	 * A text without the path and query, which an error page may quote. Their longer
	 * words are hidden singly, too, because a page may escape what stands between them.
	 */
	String hiddenIn(String text) {
		List<String> parts = Stream
			.of(this.uri.getRawQuery(), this.uri.getQuery(), this.uri.getRawPath(), this.uri.getPath())
			.filter((part) -> part != null && part.length() > 1)
			.toList();
		Stream<String> words = parts.stream()
			.flatMap((part) -> LONG_WORD.matcher(part).results())
			.map(MatchResult::group);
		return Stream.concat(parts.stream(), words).reduce(text, (rest, secret) -> rest.replace(secret, "***"));
	}

	private int portOrDefault() {
		return (this.port >= 0) ? this.port : usesTls() ? 443 : 80;
	}

	/**
	 * Looks the host up. It may block, unless the JVM has cached the answer.
	 * @throws UncheckedIOException if the host is unknown
	 */
	List<InetAddress> addresses() {
		try {
			return List.of(InetAddress.getAllByName(this.host));
		}
		catch (UnknownHostException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** The URL with an address in place of the host's name. */
	URI at(InetAddress address) {
		String literal = (address instanceof Inet6Address) ? "[" + address.getHostAddress() + "]"
				: address.getHostAddress();
		String start = this.uri.getScheme() + "://";
		String rest = this.uri.toString().substring(start.length() + this.uri.getRawAuthority().length());
		return URI.create(start + literal + ((this.port >= 0) ? ":" + this.port : "") + rest);
	}

}
