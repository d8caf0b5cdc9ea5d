package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.marmot.proto.v1.DirectoryCheck;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.FileOwner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What {@code find} says on the primary is the oracle for a standby, a former primary and a backup.
 */
@Tag("ci")
final class UnusualPathsTest extends TwoNodes {
  private static final String LIST =
      "find . -printf '%p %y %m %u:%g %l\\n' -type f -printf '%p %T@\\n' -execdir /usr/bin/cksum {} ';' | sort";

  @AfterEach
  void deleteLongPaths() throws IOException {
    cluster.close();
    shell(folder, "rm -rf ./*");
  }

  private static String list(Path root) throws IOException {
    return shell(root, "PATH=/usr/bin:/bin; " + LIST);
  }

  private void replicates(String script) throws IOException {
    cluster.startWith(one);
    shell(one.root, script);
    String expected = list(one.root);
    cluster.settle(one);
    assertThat(list(two.root)).isEqualTo(expected);
    assertThat(list(cluster.restoredBackup(two))).isEqualTo(expected);
    shell(one.root, "mkdir unsent; cd unsent; " + script);
    cluster.failOverTo(two);
    cluster.settle(two);
    cluster.rounds(20);
    assertThat(list(one.root)).isEqualTo(expected);
    CompletableFuture<DirectoryCheck> check = DirectoryReplica.verify(two.to(1));
    cluster.until(check::isDone);
    assertThat(check.join().getDifferingList()).isEmpty();
    assertThat(warnings(two)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "n=$(printf %0254d 0); echo a >f$n; mkdir d$n; echo b >d$n/f$n; ln -s f$n l$n",
        "sqlite3 a.db 'CREATE TABLE t(x)'; mv a.db $(printf %0255d 0)",
        "n=$(printf %0255d 0); for i in {1..30}; do mkdir $n; cd $n; done; echo deep >f; ln -s f l",
        "p=$(printf 'a/%.0s' {1..150}); mkdir -p $p; echo deep >$p/f",
        "sqlite3 a.db 'CREATE TABLE t(x)'; mkdir a.db-wal; echo a >a.db-wal/f; ln -s a.db a.db-journal",
        "echo a >old; touch -d @-141000000.5 old; echo b >$'new\\nline \\xef\\xbf\\xbd'; echo c >./-wal",
        "chmod 751 .; mkdir shared tmp; chmod 2775 shared; chmod 1777 tmp"
      })
  void legalPaths_replicate(String script) throws IOException {
    replicates(script);
  }

  private void assumeRoot() throws IOException {
    assumeTrue(shell(folder, "id -u").equals("0"), "only root can give files away");
  }

  @Test
  void owners_replicate() throws IOException {
    assumeRoot();
    replicates(
        "mkdir d; touch d/f g root; ln -s root l; chown -h daemon:bin . d l; chown 4711:4712 d/f; chgrp bin g");
  }

  @Test
  void owner_goesByItsNameAndSurvivesAServerThatLacksIt() throws IOException {
    assumeRoot();
    Path file = write(one, "a", "text");
    Owners owners = new Owners(folder);
    FileEntry entry =
        FileEntry.newBuilder()
            .setPath("a")
            .setOwner(
                FileOwner.newBuilder()
                    .setUser("daemon")
                    .setUid(4711)
                    .setGroup("no-such-group")
                    .setGid(4712))
            .build();
    owners.set(file, entry);
    assertThat(shell(one.root, "stat -c %U:%g a")).isEqualTo("daemon:4712");
    assertThat(owners.warnings()).singleElement().asString().contains("no-such-group");
    FileEntry.Builder asPrimary = FileEntry.newBuilder();
    owners.describe(file, FileStat.of(file), Optional.of(entry), asPrimary);
    assertThat(asPrimary.getOwner()).isEqualTo(entry.getOwner());
  }

  @Test
  void pathAboveTheLimit_isNamedAndStopsNothing() throws IOException {
    cluster.startWith(one);
    shell(
        one.root, "echo a >fine; n=$(printf %0255d 0); for i in {1..34}; do mkdir $n; cd $n; done");
    cluster.settle(one);
    assertThat(two.root.resolve("fine")).hasContent("a");
    assertThat(warnings(one)).singleElement().asString().contains("exceeds 8,192 bytes");
  }
}
