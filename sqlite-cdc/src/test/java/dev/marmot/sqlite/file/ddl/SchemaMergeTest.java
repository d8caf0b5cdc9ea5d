package dev.marmot.sqlite.file.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.SchemaMerge.Merged;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two applications change the same schema at the same time; the first one is ordered first. */
class SchemaMergeTest {
  private static final String FIRST =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b INT DEFAULT 5);;"
          + "CREATE TABLE u(id INTEGER PRIMARY KEY, x TEXT);;"
          + "CREATE INDEX t_a ON t(a)";

  private SchemaAuthor one;
  private SchemaAuthor two;
  private FileSchema first;

  @BeforeEach
  void begin() throws SQLException {
    one = new SchemaAuthor(1, FIRST);
    two = new SchemaAuthor(2, FIRST);
    first = one.schema;
  }

  @AfterEach
  void end() throws SQLException {
    one.close();
    two.close();
  }

  private Merged merge(SchemaChange... changes) throws SQLException {
    Merged merged = SchemaMerge.fold(first, List.of(changes));
    try (ScratchDatabase scratch = new ScratchDatabase()) {
      assertThat(scratch.misfits(merged.schema())).isEmpty();
    }
    return merged;
  }

  @Test
  void aloneOne_isTakenToTheLetter() throws SQLException {
    SchemaChange change =
        one.change(
            "ALTER TABLE t ADD COLUMN c /* why */ TEXT;;ALTER TABLE u RENAME TO v;;"
                + "CREATE VIEW w AS SELECT * FROM v;;PRAGMA user_version=7",
            "v",
            "u");
    Merged merged = merge(change);
    assertThat(merged.conflicts()).isEmpty();
    assertThat(merged.schema()).isEqualTo(one.schema);
    assertThat(merged.schema().userVersion()).isEqualTo(7);
    assertThat(merged.schema().table("t").orElseThrow().sql()).contains("/* why */");
    assertThat(merged.schema().table("v").orElseThrow().id())
        .isEqualTo(first.table("u").orElseThrow().id());
  }

  @Test
  void tableThatOnlyOneChanged_isTakenToTheLetter_whateverElseOthersDid() throws SQLException {
    SchemaChange other = one.change("CREATE TABLE n(id INTEGER PRIMARY KEY)");
    SchemaChange rebuild =
        two.change(
            "DROP TABLE u;;CREATE TABLE u(id INTEGER PRIMARY KEY, y INT NOT NULL)", "u.y", "x");
    Merged merged = merge(other, rebuild);
    assertThat(merged.schema().table("u")).isEqualTo(two.schema.table("u"));
    assertThat(merged.conflicts()).isEmpty();
  }

  @Test
  void renamedColumnWithAnotherType_isMoreThanAnotherName() throws SQLException {
    SchemaChange other = one.change("ALTER TABLE u ADD COLUMN z");
    SchemaChange rebuild =
        two.change(
            "DROP TABLE u;;CREATE TABLE u(id INTEGER PRIMARY KEY, y INT NOT NULL)", "u.y", "x");
    assertThat(merge(other, rebuild).schema().table("u").orElseThrow().sql())
        .contains("y INT NOT NULL", "z");
  }

  @Test
  void columnsAddedOnTwoNodes_areBothThere() throws SQLException {
    Merged merged =
        merge(
            one.change("ALTER TABLE t ADD COLUMN d TEXT DEFAULT 'x'"),
            two.change("ALTER TABLE t ADD COLUMN e INT"));
    assertThat(SchemaAuthor.columns(merged.schema(), "t")).isEqualTo("id,a,b,d,e");
    assertThat(merged.schema().table("t").orElseThrow().sql())
        .contains("d TEXT DEFAULT 'x', e INT");
    assertThat(merged.conflicts()).isEmpty();
  }

  @Test
  void theSameMigrationOnTwoNodes_isOne() throws SQLException {
    String sql =
        "ALTER TABLE t ADD COLUMN d TEXT;;CREATE TABLE n(id INTEGER PRIMARY KEY, y);;"
            + "DROP TABLE u;;CREATE TABLE u(id INTEGER PRIMARY KEY, x TEXT NOT NULL)";
    Merged merged = merge(one.change(sql), two.change(sql));
    assertThat(merged.schema().tables()).isEqualTo(one.schema.tables());
    assertThat(merged.conflicts()).isEmpty();
  }

  @Test
  void renamedTable_keepsWhatOthersAdd() throws SQLException {
    Merged merged =
        merge(
            one.change("ALTER TABLE t RENAME TO s", "s", "t"),
            two.change("ALTER TABLE t ADD COLUMN e INT"));
    assertThat(SchemaAuthor.columns(merged.schema(), "s")).isEqualTo("id,a,b,e");
    assertThat(merged.schema().tables()).hasSize(2);
  }

  @Test
  void renamedColumn_keepsItsNameInTheTextOfARebuild() throws SQLException {
    SchemaChange rename = one.change("ALTER TABLE t RENAME COLUMN b TO c", "t.c", "b");
    SchemaChange rebuild =
        two.change(
            "DROP TABLE t;;CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT NOT NULL,"
                + " b INT CHECK(b>0));;CREATE INDEX t_a ON t(a)");
    Merged merged = merge(rename, rebuild);
    assertThat(SchemaAuthor.columns(merged.schema(), "t")).isEqualTo("id,a,c");
    assertThat(merged.schema().table("t").orElseThrow().sql())
        .contains("a TEXT NOT NULL")
        .containsPattern("CHECK\\(\"?c\"?>0\\)");
  }

  @Test
  void columnsOnlyChange_doesNotUndoOthersConstraints() throws SQLException {
    SchemaChange rebuild =
        one.change(
            "DROP TABLE t;;CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT UNIQUE, b INT DEFAULT 5)");
    Merged merged = merge(rebuild, two.change("ALTER TABLE t ADD COLUMN e INT"));
    assertThat(merged.schema().table("t").orElseThrow().sql()).contains("a TEXT UNIQUE", "e INT");
    assertThat(merged.conflicts()).isEmpty();
  }

  @Test
  void rebuild_keepsGeneratedColumnsOfOthers() throws SQLException {
    SchemaChange generated = one.change("ALTER TABLE t ADD COLUMN g AS (b+1)");
    SchemaChange rebuild =
        two.change("DROP TABLE t;;CREATE TABLE t(id INTEGER PRIMARY KEY, b INT, a TEXT UNIQUE)");
    assertThat(merge(generated, rebuild).schema().table("t").orElseThrow().sql())
        .contains("a TEXT UNIQUE, g AS (b+1)");
  }

  @Test
  void columnThatAnotherNodeDropped_isGone_withItsIndex() throws SQLException {
    SchemaChange drop = one.change("DROP INDEX t_a;;ALTER TABLE t DROP COLUMN a");
    SchemaChange index = two.change("CREATE INDEX t_ab ON t(b,a)");
    Merged merged = merge(drop, index);
    assertThat(merged.schema().objects()).isEmpty();
    assertThat(merged.conflicts())
        .singleElement()
        .satisfies(lost -> assertThat(lost.sql()).isEqualTo("CREATE INDEX t_ab ON t(b,a)"));
  }

  @Test
  void triggerThatFitsNoMore_isGone_becauseWritesWouldFail() throws SQLException {
    SchemaChange drop = one.change("ALTER TABLE t DROP COLUMN b");
    SchemaChange trigger =
        two.change("CREATE TRIGGER g AFTER INSERT ON t BEGIN UPDATE u SET x=NEW.b; END");
    assertThat(merge(trigger).schema().objects()).hasSize(2);
    Merged merged = merge(drop, trigger);
    assertThat(merged.conflicts()).extracting(SchemaConflict::object).containsExactly("g");
  }

  @Test
  void droppedTable_comesBackWhereAnotherNodeChangesIt() throws SQLException {
    SchemaChange drop = one.change("DROP TABLE u");
    SchemaChange alter = two.change("ALTER TABLE u ADD COLUMN y");
    assertThat(SchemaAuthor.columns(merge(drop, alter).schema(), "u")).isEqualTo("id,x,y");
    assertThat(merge(alter, drop).schema().table("u")).isEmpty();
  }

  @Test
  void nameThatTwoClaim_goesToTheLater_andNothingIsLost() throws SQLException {
    SchemaChange rename = one.change("ALTER TABLE u RENAME TO n", "n", "u");
    SchemaChange create = two.change("CREATE TABLE n(id INTEGER PRIMARY KEY, z)");
    Merged merged = merge(rename, create);
    assertThat(SchemaAuthor.columns(merged.schema(), "n")).isEqualTo("id,z");
    assertThat(merged.schema().tables()).hasSize(3);

    SchemaChange column = one.change("ALTER TABLE t RENAME COLUMN a TO d", "t.d", "a");
    SchemaChange other = two.change("ALTER TABLE t ADD COLUMN d NOT NULL DEFAULT 1");
    assertThat(SchemaAuthor.columns(merge(rename, column, other).schema(), "t"))
        .matches("id,d,b,d__marmot_[0-9a-f]{8}");
  }

  @Test
  void tablesThatExchangedTheirNames_doSoForEverybody() throws SQLException {
    SchemaChange exchange =
        two.change(
            "ALTER TABLE t RENAME TO x;;ALTER TABLE u RENAME TO t;;ALTER TABLE x RENAME TO u",
            "t",
            "u",
            "u",
            "t");
    Merged merged = merge(one.change("ALTER TABLE t ADD COLUMN d"), exchange);
    assertThat(SchemaAuthor.columns(merged.schema(), "t")).isEqualTo("id,x");
    assertThat(SchemaAuthor.columns(merged.schema(), "u")).isEqualTo("id,a,b,d");
    assertThat(merged.conflicts()).isEmpty();
  }

  @Test
  void nameThatIsUsedAgain_isAnotherColumn() throws SQLException {
    SchemaChange again =
        one.change("ALTER TABLE t DROP COLUMN b;;ALTER TABLE t ADD COLUMN b TEXT", "", "t.+b");
    MigratedTable before = first.table("t").orElseThrow();
    MigratedTable after = merge(again).schema().table("t").orElseThrow();
    assertThat(after.column("b").orElseThrow().id())
        .isNotEqualTo(before.column("b").orElseThrow().id());
  }

  @Test
  void tableThatOthersChangedDifferently_isToldToBeSent() throws SQLException {
    String add = "ALTER TABLE t ADD COLUMN d";
    SchemaChange mine = two.change(add + ";;ALTER TABLE u ADD COLUMN y");
    SchemaChange same = one.change(add);
    SchemaChange dropped = one.change("DROP TABLE u");
    long table = first.table("u").orElseThrow().id();
    assertThat(SchemaMerge.changedByBoth(mine, first)).isEmpty();
    assertThat(SchemaMerge.changedByBoth(mine, merge(same).schema())).isEmpty();
    assertThat(SchemaMerge.changedByBoth(mine, merge(same, dropped).schema()))
        .containsExactly(table);
  }

  @ParameterizedTest
  @CsvSource({
    "ADD e, false",
    "DROP b, false",
    "RENAME b TO e, false",
    "ADD d DEFAULT 1, true",
    "RENAME b TO d, true"
  })
  void addedColumn_resendsItsTable_onlyIfTheOtherChangeDoesNotCommute(String other, boolean resends)
      throws SQLException {
    SchemaChange mine = two.change("ALTER TABLE t ADD d");
    FileSchema common = merge(one.change("ALTER TABLE t " + other)).schema();

    assertThat(SchemaMerge.changedByBoth(mine, common)).hasSize(resends ? 1 : 0);
  }

  @Test
  void fillOfAColumn_isWhatRowsThatWereThereGet() throws SQLException {
    one.change(
        "CREATE TABLE f(id INTEGER PRIMARY KEY, t TEXT DEFAULT 5, n INT DEFAULT '7', x DEFAULT"
            + " x'00', c DEFAULT CURRENT_TIMESTAMP, e INT NOT NULL DEFAULT (random()), z TEXT NOT"
            + " NULL)");
    assertThat(one.schema().table("f").orElseThrow().columns().stream().map(MigratedColumn::fill))
        .containsExactly(
            SqliteValue.Null.NULL,
            new SqliteValue.Text(new byte[] {'5'}),
            new SqliteValue.Int(7),
            new SqliteValue.Blob(new byte[1]),
            SqliteValue.Null.NULL,
            new SqliteValue.Int(0),
            new SqliteValue.Text(new byte[0]));
  }

  @Test
  void schemas_sayTheSame_whateverTheirLetters() throws SQLException {
    try (SchemaAuthor three =
        new SchemaAuthor(
            3,
            "CREATE TABLE u(\"id\" integer primary key,X text) -- x;;"
                + "create table [T](id INTEGER /* */ PRIMARY KEY, a TEXT, b INT DEFAULT 5);;"
                + "CREATE INDEX t_a ON t(a)")) {
      assertThat(three.schema().saysSameAs(first)).isTrue();
      three.change("DROP INDEX t_a;;CREATE INDEX t_a ON t(a DESC)");
      assertThat(three.schema().saysSameAs(first)).isFalse();
    }
    assertThat(CanonicalText.of("DEFAULT 'A'")).isNotEqualTo(CanonicalText.of("DEFAULT 'a'"));
    assertThat(CanonicalText.of("DEFAULT 'a'")).isNotEqualTo(CanonicalText.of("DEFAULT a"));
  }

  @Test
  void changeThatIsContained_changesNothing() throws SQLException {
    SchemaChange change = one.change("PRAGMA user_version=3");
    FileSchema once = merge(change).schema();
    assertThat(SchemaMerge.apply(change, once).schema()).isSameAs(once);
  }
}
