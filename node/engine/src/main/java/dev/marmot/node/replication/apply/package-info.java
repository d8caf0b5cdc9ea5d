/**
 * From the order log to the file: finds what is to be applied next, and decides for each row
 * whether it is written, parked or held.
 *
 * <p>Main types: {@link dev.marmot.node.replication.apply.Applier}, confined to the applier's
 * thread, {@link dev.marmot.node.replication.apply.Planner} and {@link
 * dev.marmot.sqlite.machine.RowRules}.
 */
@NullMarked
package dev.marmot.node.replication.apply;

import org.jspecify.annotations.NullMarked;
