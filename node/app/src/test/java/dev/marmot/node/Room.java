package dev.marmot.node;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.PackageMatcher;
import java.util.List;
import java.util.stream.Stream;

/**
 * The rooms of docs/internals/architecture.md and the parts between them, from the bottom to the
 * top. A class may refer to its own room and to those before it.
 */
enum Room {
  /** No room: the functions of the C library. */
  LIBC("libc"),
  RAFT("raft.."),
  /** No room: the interfaces and values that the protocol and the SQLite module share. */
  VALUES("sqlite"),
  FILE("sqlite.file..", "sqlite.schema"),
  CAPTURE("sqlite.capture.."),
  MIGRATION("sqlite.migration.."),
  APPLY("sqlite.apply.."),
  MIRROR("sqlite.mirror.."),
  /** No room: joins the five rooms of the SQLite module into the state machine. */
  MACHINE("sqlite.machine.."),
  REPLICATION("node.replication.."),
  DIRECTORY("directory.."),
  /** No room: options, errors, helpers and the API of sinks, for the rooms of the server. */
  COMMON("node.common..", "node.config", "node.control", "node.feed.."),
  CLUSTER("node.cluster.."),
  FAILOVER("node.failover..", "node.database", "node.exec"),
  BACKUP("node.backup.."),
  UPGRADE("node.upgrade", "sqlite.upgrade"),
  CONTROL("node", "node.embed", "node.control.*..", "sqlite.control..");

  @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
  private final List<PackageMatcher> packages;

  Room(String... packages) {
    this.packages = Stream.of(packages).map(it -> PackageMatcher.of("dev.marmot." + it)).toList();
  }

  static Room of(JavaClass type) {
    return Stream.of(values())
        .filter(room -> room.packages.stream().anyMatch(it -> it.matches(type.getPackageName())))
        .findFirst()
        .orElseThrow(() -> new AssertionError(type.getName() + " is in no room"));
  }
}
