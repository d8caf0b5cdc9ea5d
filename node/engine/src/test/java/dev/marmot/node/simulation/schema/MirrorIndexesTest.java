package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.mirror.storage.Mirror;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mirror has only the indexes that it needs to decide, and its snapshots have all. */
final class MirrorIndexesTest {
  private static final String INDEXES =
      " FROM sqlite_schema WHERE type='index' AND sql NOT NULL AND name NOT GLOB '__marmot*' ORDER BY name";

  @TempDir Path directory;

  private static List<List<String>> read(Path file, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      return Shop.read(connection, sql);
    }
  }

  private void assertIndexes(MergingCluster cluster, String... kept) throws Exception {
    cluster.rest();
    MigratingNode node = cluster.node(2);
    node.mirror().maintain(node.store()::sync);
    Path mirror = node.mirror().view().ready().orElseThrow().file();
    assertThat(read(mirror, "SELECT name" + INDEXES)).flatMap(row -> row).containsExactly(kept);

    Path snapshot = Mirror.snapshot(mirror, directory.resolve("snapshot.db")).path();
    assertThat(read(snapshot, "SELECT sql" + INDEXES))
        .isEqualTo(Shop.read(cluster.file(1), "SELECT sql" + INDEXES));
    assertThat(read(snapshot, "PRAGMA integrity_check")).containsExactly(List.of("ok"));
    assertThat(read(snapshot, "SELECT cookie FROM __marmot_schema"))
        .isEqualTo(read(snapshot, "PRAGMA schema_version"));
    try (Reading file = node.store().openRead();
        Reading copy = node.store().openRead(mirror)) {
      assertThat(copy.hashes(Set.of()).differing(file.hashes(Set.of()))).isEmpty();
    }
  }

  @Test
  void throughMigrations_onlySpareIndexesAreOmitted() throws Exception {
    String schema =
        """
        CREATE TABLE post(id INTEGER PRIMARY KEY, slug, title, data, upper AS (upper(title)));
        CREATE TABLE note(id INTEGER PRIMARY KEY, post REFERENCES post, author, "the text");
        CREATE UNIQUE INDEX a_unique ON post(slug);
        CREATE INDEX b_expression ON post(title, data ->> 'x');
        CREATE INDEX c_partial ON post(title) WHERE json_extract(data, '$.y');
        CREATE INDEX d_generated ON post(upper);
        CREATE INDEX e_children ON note(POST, author);
        CREATE INDEX f_demanded ON post(title);
        CREATE VIEW titles AS SELECT title FROM post INDEXED BY f_demanded;
        CREATE INDEX spare_1 ON post(title COLLATE nocase DESC, [slug]);
        CREATE INDEX spare_2 ON note(author, post);
        CREATE INDEX "spare 3" ON note("the text" ASC);
        INSERT INTO post VALUES(1, 'a', 'A', '{}');
        INSERT INTO note VALUES(1, 1, 1, 'x');
        """;
    try (MergingCluster cluster =
        new MergingCluster(
            directory, schema, new Random(1), node -> node.withKeyBlocks().merging(true))) {
      assertIndexes(
          cluster,
          "a_unique",
          "b_expression",
          "c_partial",
          "d_generated",
          "e_children",
          "f_demanded");

      Shop.execute(
          cluster.file(1),
          """
          DROP VIEW titles; DROP INDEX f_demanded;
          DROP INDEX b_expression; DROP INDEX c_partial; DROP INDEX spare_1;
          ALTER TABLE note RENAME "the text" TO body;
          CREATE INDEX spare_4 ON post(data);
          INSERT INTO note VALUES(2, 1, 1, 'y');
          """);
      assertIndexes(cluster, "a_unique", "d_generated", "e_children");

      Shop.execute(
          cluster.file(1),
          """
          BEGIN;
          CREATE TABLE new(id INTEGER PRIMARY KEY, post, author REFERENCES post, body);
          INSERT INTO new SELECT * FROM note;
          DROP TABLE note;
          ALTER TABLE new RENAME TO note;
          CREATE INDEX e_children ON note(POST, author);
          CREATE INDEX spare_2 ON note(author, post);
          COMMIT;
          """);
      assertIndexes(cluster, "a_unique", "d_generated", "spare_2");
    }
  }

  @Test
  void indexThatASearchTriggerReads_isKept() throws Exception {
    String schema =
        """
        CREATE TABLE post(id INTEGER PRIMARY KEY, title);
        CREATE TABLE tag(id INTEGER PRIMARY KEY, post, name);
        CREATE TABLE remark(id INTEGER PRIMARY KEY, post, body);
        CREATE INDEX spare ON post(title);
        CREATE INDEX tags ON tag(post);
        CREATE INDEX remarks ON remark(post);
        CREATE VIEW discussion AS SELECT post, body FROM remark;
        CREATE VIRTUAL TABLE search USING fts5(body);
        CREATE TRIGGER tagged AFTER INSERT ON post BEGIN
          INSERT INTO search SELECT name FROM tag WHERE tag.post=new.id; END;
        """;
    try (MergingCluster cluster =
        new MergingCluster(
            directory, schema, new Random(1), node -> node.withKeyBlocks().merging(true))) {
      assertIndexes(cluster, "tags");

      Shop.execute(
          cluster.file(1),
          """
          CREATE TRIGGER discussed AFTER UPDATE ON post BEGIN
            INSERT INTO search SELECT body FROM discussion AS d WHERE d.post=new.id; END;
          """);
      assertIndexes(cluster, "remarks", "tags");
    }
  }
}
