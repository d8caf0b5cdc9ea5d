package dev.marmot.node.control.cli;

import dev.marmot.directory.DirectoryDoctor;
import dev.marmot.proto.v1.DoctorReport;
import dev.marmot.proto.v1.DoctorVerdict;
import java.nio.file.Path;

/** What {@code marmot doctor --data-dir} prints. Pure functions. */
final class DirectoryVerdict {
  private DirectoryVerdict() {}

  static DoctorReport of(Path root, DirectoryDoctor found) {
    DoctorReport.Builder report =
        DoctorReport.newBuilder()
            .setFile(root.toString())
            .setReplicates(found.problems().isEmpty());
    found
        .problems()
        .forEach(
            (path, why) ->
                report.addFindingsBuilder().setLevel("PROBLEM").setSubject(path).setWhat(why));
    for (String path : found.slow()) {
      report
          .addFindingsBuilder()
          .setLevel("WARNING")
          .setSubject(path)
          .setWhat("it would be read whole after each commit; remove its other hard links");
    }
    DoctorVerdict.Builder verdict =
        report
            .getVerdictBuilder()
            .setSingleWriter(true)
            .addLines(
                "%s has %s with %s, including %s. %s"
                    .formatted(
                        root,
                        count(found.files(), "file"),
                        count(found.bytes(), "byte"),
                        count(found.databases(), "database"),
                        found.problems().isEmpty()
                            ? "All of it can replicate."
                            : "Not all of it is safe in a failover."));
    report
        .getFindingsList()
        .forEach(one -> verdict.addLines(one.getSubject() + ": " + one.getWhat()));
    return report.build();
  }

  static String count(long number, String noun) {
    return "%,d %s%s".formatted(number, noun, number == 1 ? "" : "s");
  }
}
