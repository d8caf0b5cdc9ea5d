package dev.marmot.node.control.api;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The files of the web page, which hold nothing of the node. Thread-safe. */
final class Page {
  private static final String HTML = "text/html; charset=utf-8";
  private static final String SCRIPT = "text/javascript; charset=utf-8";
  private static final String STYLE = "text/css; charset=utf-8";

  private static final Map<String, PageFile> FILES = files();

  private final Map<String, Buffer> contents = new ConcurrentHashMap<>();

  private record PageFile(String resource, String type) {}

  private static Map<String, PageFile> files() {
    Map<String, PageFile> files =
        new HashMap<>(
            Map.of(
                "/", new PageFile("index.html", HTML),
                "/style.css", new PageFile("style.css", STYLE),
                "/icon.svg", new PageFile("icon.svg", "image/svg+xml"),
                "/lib/preact.js", new PageFile("lib/preact.min.umd.js", SCRIPT),
                "/lib/hooks.js", new PageFile("lib/hooks.umd.js", SCRIPT),
                "/lib/uplot.js", new PageFile("lib/uPlot.iife.min.js", SCRIPT),
                "/lib/uplot.css", new PageFile("lib/uPlot.min.css", STYLE)));
    for (String module :
        List.of(
            "app",
            "api",
            "text",
            "health",
            "cluster",
            "charts",
            "data",
            "directory",
            "lists",
            "conflicts")) {
      files.put("/" + module + ".js", new PageFile(module + ".js", SCRIPT));
    }
    return Map.copyOf(files);
  }

  /** Whether anybody may ask for a path: a browser needs it before it can log in. */
  static boolean isOpen(String path) {
    return FILES.containsKey(path);
  }

  /** Answers, if the request is for the page. */
  boolean handle(HttpServerRequest request) {
    PageFile file = FILES.get(request.path());
    boolean get = request.method().equals(HttpMethod.GET);
    if (file != null && (get || request.method().equals(HttpMethod.HEAD))) {
      send(request, file);
      return true;
    }
    return false;
  }

  private void send(HttpServerRequest request, PageFile file) {
    var unused =
        request
            .response()
            .putHeader("Content-Type", file.type())
            .end(contents.computeIfAbsent(file.resource(), Page::read));
  }

  private static Buffer read(String resource) {
    try (InputStream in = Page.class.getResourceAsStream("/pane/" + resource)) {
      if (in == null) {
        throw new IllegalStateException("cannot serve the web UI: " + resource + " is missing");
      }
      return Buffer.buffer(in.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
