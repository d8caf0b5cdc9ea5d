/**
 * Supervises the application of {@code marmot run --exec}. {@link
 * dev.marmot.node.failover.exec.Supervisor} decides on the thread {@code n1-exec}. Linux only.
 *
 * <p>The JVM cannot stop the application when it is killed or paused itself. Each run therefore has
 * a watchdog: a bash process in its own session, which reads deadlines from a pipe. The kernel
 * closes the pipe when Marmot dies. Deadlines are values of {@code /proc/uptime}, not durations, so
 * that a pause between reading the lease and writing to the pipe cannot extend them.
 *
 * <p>The data does not depend on this: the order log fences a deposed primary. The watchdog
 * protects what the log cannot see, such as shared files and jobs that send mail.
 */
@NullMarked
package dev.marmot.node.failover.exec;

import org.jspecify.annotations.NullMarked;
