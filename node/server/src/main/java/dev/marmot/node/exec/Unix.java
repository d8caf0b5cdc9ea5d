package dev.marmot.node.exec;

import com.sun.jna.NativeLibrary;
import com.sun.jna.NativeLong;

/**
 * The system calls that Java lacks. Each returns whether it succeeded, and throws {@link
 * LinkageError} if JNA cannot load its library. Stateless.
 */
public final class Unix {
  public static final int SIGCONT = 18;
  public static final int SIGSTOP = 19;

  private static final int PR_SET_CHILD_SUBREAPER = 36;
  private static final int F_SETFD = 2;
  private static final int FD_CLOEXEC = 1;
  private static final NativeLibrary C = NativeLibrary.getProcess();

  private Unix() {}

  public static boolean kill(long pid, int signal) {
    return call("kill", (int) pid, signal);
  }

  static boolean becomeSubreaper() {
    NativeLong zero = new NativeLong(0);
    return call("prctl", PR_SET_CHILD_SUBREAPER, new NativeLong(1), zero, zero, zero);
  }

  static boolean closeOnExec(int descriptor) {
    return call("fcntl", descriptor, F_SETFD, FD_CLOEXEC);
  }

  static boolean exec(String[] command) {
    return call("execvp", command[0], command);
  }

  private static boolean call(String function, Object... arguments) {
    return C.getFunction(function).invokeInt(arguments) == 0;
  }
}
