package io.queuestarter.actuate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.util.MimeType;
import org.springframework.util.StringUtils;

/**
 * Endpoint {@code queueui}: serves the static files of the operators' web page. The page
 * reads and acts through the other endpoints, so their access rules apply, and this
 * endpoint needs no rights of its own.
 */
@WebEndpoint(id = "queueui", defaultAccess = Access.READ_ONLY)
public class QueueUiEndpoint {

	private static final String HTML = "text/html";

	private static final String CSS = "text/css";

	private static final String SCRIPT = "text/javascript";

	/** Media types by extension. */
	private static final Map<String, String> TYPES = Map.of("html", HTML, "css", CSS, "js", SCRIPT);

	/** Files of the chart library, by their name here. */
	private static final Map<String, String> CHARTS = Map.of("uplot.js", "uPlot.esm.js", "uplot.css", "uPlot.min.css");

	/**
	 * Redirects to {@code index.html}, because the page's relative links need an address
	 * that ends with a file name. Only the script keeps the view that a link names.
	 * @return a redirect
	 */
	@ReadOperation(produces = { HTML, CSS, SCRIPT })
	public WebEndpointResponse<Resource> start() {
		String page = """
				<!DOCTYPE html>
				<html lang="en">
				<title>Queues</title>
				<link rel="icon" href="data:,">
				<script src="queueui/start.js"></script>
				<meta http-equiv="refresh" content="1; url=queueui/index.html">
				<a href="queueui/index.html">Queues</a>
				""";
		return answer(new ByteArrayResource(page.getBytes(StandardCharsets.UTF_8)), HTML);
	}

	/**
	 * Returns a file of the page.
	 * @param name name of the file
	 * @return the file, or {@code null} if there is none
	 */
	@ReadOperation(produces = { HTML, CSS, SCRIPT })
	public @Nullable WebEndpointResponse<Resource> file(@Selector String name) {
		String type = name.matches("[a-z]+\\.[a-z]+") ? TYPES.get(StringUtils.getFilenameExtension(name)) : null;
		if (type == null) {
			return null;
		}
		Resource file = new ClassPathResource(
				CHARTS.containsKey(name) ? chartFolder() + CHARTS.get(name) : "ui/" + name, QueueUiEndpoint.class);
		return file.exists() ? answer(file, type) : null;
	}

	/**
	 * Returns the folder of the uPlot WebJar. Its version is looked up, because the
	 * application may have chosen another one.
	 */
	private static String chartFolder() {
		try {
			return "/META-INF/resources/webjars/uplot/" + PropertiesLoaderUtils
				.loadAllProperties("META-INF/maven/org.webjars.npm/uplot/pom.properties",
						QueueUiEndpoint.class.getClassLoader())
				.getProperty("version") + "/dist/";
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static WebEndpointResponse<Resource> answer(Resource content, String type) {
		return new WebEndpointResponse<>(content, WebEndpointResponse.STATUS_OK,
				new MimeType(MimeType.valueOf(type), StandardCharsets.UTF_8));
	}

}
