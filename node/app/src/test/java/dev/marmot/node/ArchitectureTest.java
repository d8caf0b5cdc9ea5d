package dev.marmot.node;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.marmot.directory.DirectoryReplica;
import dev.marmot.node.control.cli.Main;
import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.RowKey;
import java.net.URL;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which part may know which. */
class ArchitectureTest {
  private static final JavaClasses MARMOT = marmot();

  /**
   * The references that point to a higher room. Remove entries, and add none: move the class, or
   * pass in what it needs.
   */
  private static final List<String> UPWARD =
      List.of(
          "StartFile -> FromStore",
          "FeedConfig -> Archive",
          "FeedOptions -> Archive",
          "FeedOptions -> KeepPolicy",
          "FeedOptions -> ObjectStore",
          "FeedOptions -> Packing",
          "StoreConfig -> Archive",
          "StoreConfig -> KeepPolicy");

  /** Libraries are named, not read: reading them takes most of a minute. */
  private static JavaClasses marmot() {
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    return new ClassFileImporter()
        .withImportOption(location -> location.contains("/dev/marmot/"))
        .withImportOption(location -> !location.contains("/dev/marmot/shaded/"))
        .importUrls(
            Stream.of(
                    Main.class,
                    Node.class,
                    Replicator.class,
                    LogId.class,
                    RowKey.class,
                    DirectoryReplica.class)
                .map(ArchitectureTest::module)
                .toList());
  }

  private static URL module(Class<?> member) {
    return member.getProtectionDomain().getCodeSource().getLocation();
  }

  @Test
  void allModules_areRead() {
    assertThat(MARMOT.stream().map(JavaClass::getPackageName))
        .contains(
            "dev.marmot.node.control.cli", "dev.marmot.raft", "dev.marmot.sqlite.control.sample");
  }

  @Test
  void references_pointDownwards() {
    Set<String> upward = new TreeSet<>();
    for (JavaClass from : MARMOT) {
      Room room = Room.of(from);
      from.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass().getBaseComponentType())
          .filter(to -> MARMOT.contain(to.getName()) && Room.of(to).compareTo(room) > 0)
          .forEach(to -> upward.add(topLevelName(from) + " -> " + topLevelName(to)));
    }
    assertThat(upward).containsExactlyInAnyOrderElementsOf(UPWARD);
  }

  private static String topLevelName(JavaClass type) {
    return type.getName().replaceAll(".*\\.|\\$.*", "");
  }

  @Test
  void upgrade_isKnownToTheWiringOnly() {
    noClasses()
        .that()
        .resideOutsideOfPackages("dev.marmot.node", "dev.marmot.*.upgrade")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.marmot.*.upgrade")
        .check(MARMOT);
  }

  @Test
  void raftAndSqlite_neverSeeEachOther() {
    noClasses()
        .that()
        .resideInAPackage("dev.marmot.raft..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.marmot.sqlite..", "dev.marmot.node..")
        .check(MARMOT);
    noClasses()
        .that()
        .resideInAPackage("dev.marmot.sqlite..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.marmot.raft..", "dev.marmot.node..")
        .check(MARMOT);
  }

  @Test
  void ratis_isKnownToOnePackage() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.marmot.raft.ratis..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.marmot.shaded.ratis..")
        .check(MARMOT);
    // The build sees the original, but no application does.
    forbid("dev.marmot..", "org.apache.ratis..");
  }

  @Test
  void jdbc_isKnownToSqliteOnly() {
    noClasses()
        .that()
        .resideOutsideOfPackages("dev.marmot.sqlite..", "dev.marmot.directory")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.sql..", "org.sqlite..")
        .check(MARMOT);
  }

  @Test
  void commandLine_isKnownToNobody() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.marmot.node.control.cli..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.marmot.node.control.cli..")
        .check(MARMOT);
  }

  @Test
  void replication_knowsOnlyTheTwoInterfaces() {
    noClasses()
        .that()
        .resideInAPackage("dev.marmot.node.replication..")
        .and()
        .resideOutsideOfPackage("dev.marmot.node.replication.mirror") // runs beside the protocol
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.marmot.raft.ratis..",
            "dev.marmot.sqlite.file.db..",
            "dev.marmot.sqlite.machine.store..",
            "dev.marmot.node.control..")
        .allowEmptyShould(true)
        .check(MARMOT);
  }

  @Test
  void directory_knowsNeitherRowsNorTheNode() {
    forbid(
        "dev.marmot.directory",
        "dev.marmot.sqlite..",
        "dev.marmot.node..",
        "dev.marmot.raft.ratis..");
  }

  @Test
  void electionProxyAndSupervisor_knowNeitherKindOfReplica() {
    for (String part : List.of("primary", "proxy", "exec")) {
      forbid(
          "dev.marmot.node.failover." + part,
          "dev.marmot.directory",
          "dev.marmot.node.database",
          "dev.marmot.node.replication.(origin|order|apply|retention)",
          "dev.marmot.sqlite.*..");
    }
  }

  /** The walls along a row's path; together with {@link #packages_haveNoCycles}. */
  @Test
  void steps_doNotReachOver() {
    String sqlite = "dev.marmot.sqlite.";
    forbid(sqlite + "file.db", sqlite + "schema", sqlite + "file.(triggers|bookkeeping)");
    forbid(sqlite + "file.kept", sqlite + "file.content");
    forbid(sqlite + "apply", sqlite + "capture", sqlite + "apply.(snapshot|install)");
    forbid(sqlite + "capture", sqlite + "file.content");
    forbid(sqlite + "migration..", sqlite + "capture");
    forbid(sqlite + "migration.capture", sqlite + "migration.apply");
    forbid(sqlite + "migration.apply", sqlite + "migration.capture");
    String replication = "dev.marmot.node.replication.";
    forbid(replication + "order", "dev.marmot.node.replication.(origin|apply|retention)..");
    forbid(replication + "apply", replication + "origin..", replication + "retention..");
    forbid(replication + "origin", replication + "apply..", replication + "retention..");
    forbid("dev.marmot.raft.ratis.disk", "dev.marmot.raft.ratis", "dev.marmot.raft.ratis.peer");
    forbid("dev.marmot.raft.ratis.peer", "dev.marmot.raft.ratis", "dev.marmot.raft.ratis.rpc");
    forbid("dev.marmot.raft.ratis.rpc", "dev.marmot.raft.ratis");
  }

  private static void forbid(String from, String... to) {
    noClasses()
        .that()
        .resideInAPackage(from)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(to)
        .check(MARMOT);
  }

  @Test
  void packages_haveNoCycles() {
    slices().matching("dev.marmot.(**)").should().beFreeOfCycles().check(MARMOT);
  }

  /** Closing any descriptor of a database file drops SQLite's locks on it. */
  @Test
  void sqlite_opensFilesItselfInFiveClassesAtMost() {
    classes()
        .that()
        .resideInAPackage("dev.marmot.sqlite..")
        .should()
        .onlyDependOnClassesThat(
            new com.tngtech.archunit.base.DescribedPredicate<JavaClass>(
                "are not streams on files") {
              @Override
              public boolean test(JavaClass used) {
                return !used.isEquivalentTo(java.io.RandomAccessFile.class)
                    && !used.isEquivalentTo(java.io.FileInputStream.class)
                    && !used.isEquivalentTo(java.io.FileOutputStream.class);
              }
            })
        .check(MARMOT);
    assertThat(
            MARMOT.stream()
                .filter(type -> type.getPackageName().startsWith("dev.marmot.sqlite"))
                .filter(
                    type ->
                        type.getDirectDependenciesFromSelf().stream()
                            .anyMatch(d -> d.getTargetClass().isEquivalentTo(FileChannel.class)))
                .map(JavaClass::getSimpleName))
        .as(
            "the WAL is forced to disk, read and mapped, a file beside the database is locked, a database that is given up is left to others, and a temporary file is mapped")
        .isSubsetOf(
            "WalSync", "WalFrames", "TruncationMark", "DatabaseLock", "FormerLog", "ScratchFile");
  }
}
