package dev.marmot.node.control.api;

import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.proto.v1.StatusRequest;
import io.vertx.core.http.HttpServerRequest;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a snapshot of the node's rows as a SQLite file. It is made beside the database, where there
 * is room for it, and deleted when it is sent. Thread-safe.
 */
final class BackupStream {
  static final String PATH = "/api/v1/snapshot";

  private static final Logger log = LoggerFactory.getLogger(BackupStream.class);

  private final PaneCalls calls;

  BackupStream(PaneCalls calls) {
    this.calls = calls;
  }

  /** Completes when all is sent; exceptionally when nothing was. */
  CompletionStage<Void> send(HttpServerRequest request) {
    return calls
        .call(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .thenApply(
            status ->
                Path.of(
                    (status.hasDirectory()
                            ? status.getDirectory().getRaftDirectory() + "/backup"
                            : status.getDatabase())
                        + "-download-"
                        + UUID.randomUUID()))
        .thenCompose(
            file ->
                calls
                    .call(
                        ControlGrpc.getSaveSnapshotMethod(),
                        SaveSnapshotRequest.newBuilder().setFile(file.toString()).build())
                    .thenCompose(saved -> send(request, file)));
  }

  private static CompletionStage<Void> send(HttpServerRequest request, Path file) {
    CompletableFuture<Void> sent = new CompletableFuture<>();
    request
        .response()
        .putHeader("Content-Type", "application/vnd.sqlite3")
        .putHeader("Content-Disposition", "attachment; filename=\"marmot-backup.db\"")
        .sendFile(file.toString())
        .onComplete(
            done -> {
              if (!file.toFile().delete()) {
                log.atWarn().addKeyValue("file", file).log("download not deleted");
              }
              sent.complete(null); // who has gone is told nothing
            });
    return sent;
  }
}
