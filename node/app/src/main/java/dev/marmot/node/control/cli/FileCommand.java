package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that writes files of certificates or users. Confined to the main thread. */
abstract class FileCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Does it, and returns what the operator reads. An argument that is illegal is wrong usage. */
  abstract String run() throws IOException, GeneralSecurityException;

  @Override
  public final Integer call() throws IOException, GeneralSecurityException {
    try {
      spec.commandLine().getOut().println(run());
      return ExitCode.OK.number();
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          Kind.INVALID, "cannot do `%s`: %s".formatted(spec.qualifiedName(), e.getMessage()), e);
    }
  }
}
