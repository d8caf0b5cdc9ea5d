package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A file's ACL and group depend neither on its size nor on how it is written. Needs setfacl. */
@Tag("ci")
final class FolderRightsTest extends TwoNodes {
  private static final String WRITE =
      "head -c 9K /dev/urandom > %1$s/small; head -c 8M /dev/urandom > %1$s/large; chmod 640 %1$s/*";

  /** Blocks are staged only if the standbys are a majority. */
  @BeforeEach
  @Override
  void createNodes() throws IOException {
    cluster = new TestCluster(folder, 3, new Random(1));
    one = cluster.node(1);
    two = cluster.node(2);
    cluster.startWith(one);
    cluster.settle(one);
    change("mkdir uploads private");
  }

  private void change(String script) throws IOException {
    shell(one.root, script);
    cluster.settle(one);
  }

  private void onBoth(String script) throws IOException {
    shell(two.root, script);
    change(script);
  }

  private static String acl(TestCluster.Node node, String path) throws IOException {
    return shell(node.root, "getfacl --omit-header --numeric " + path);
  }

  private void assertAsOnPrimary(String folder) throws IOException {
    assertThat(cluster.logs.logs.stream().flatMap(List::stream).mapToLong(ByteString::size).sum())
        .as("bytes that were not staged")
        .isLessThan(1 << 20);
    assertThat(acl(two, folder + "/large"))
        .isEqualTo(acl(two, folder + "/small"))
        .isEqualTo(acl(one, folder + "/large"));
  }

  @Test
  void newFile_inheritsFromItsFolder_andNotFromTheTop() throws IOException {
    onBoth("setfacl -d -m u:33:r,g::- uploads; setfacl -d -m u:4711:rw .");
    change(WRITE.formatted("uploads") + ";" + WRITE.formatted("private"));

    assertThat(acl(two, "uploads/large")).contains("user:33:r--", "group::---");
    assertAsOnPrimary("uploads");
    assertAsOnPrimary("private");
    assertThat(cluster.fetches).isZero();
  }

  @Test
  void rewrittenFile_keepsItsAcl() throws IOException {
    change(WRITE.formatted("uploads"));
    onBoth("setfacl -m u:33:r uploads/*; setfacl -d -m u:4711:r uploads");
    change(WRITE.formatted("uploads"));

    assertThat(acl(two, "uploads/large")).contains("user:33:r--");
    assertAsOnPrimary("uploads");
  }

  @Test
  void copy_hasTheAclOfItsSource() throws IOException {
    shell(two.root, "echo text > private/file; setfacl -m u:33:r private/file");
    shell(two.root, "setfacl -d -m u:4711:r uploads");
    FileCopy.copy(two.root.resolve("private/file"), two.root.resolve("uploads/file"));

    assertThat(acl(two, "uploads/file")).isEqualTo(acl(two, "private/file"));
  }

  @Test
  void restore_passesOnTheGroupOfItsTarget() throws IOException {
    assumeThat(System.getProperty("user.name")).as("only root has any group").isEqualTo("root");
    shell(folder, "mkdir target; chgrp 4711 target; chmod g+s target");
    try (RestoreTarget target = new RestoreTarget(folder.resolve("target"))) {
      Path file = Files.createFile(target.scratchFile());
      assertThat(FileStat.of(file).gid()).isEqualTo(4711);
    }
  }
}
