package dev.marmot.sqlite.store;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.Outlook;
import dev.marmot.sqlite.Outlook.OpenTransactions;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The outlook of whichever file the store works on. Confined to the applier thread. */
record CurrentOutlook(CurrentFile file) implements Outlook {
  private Outlook outlook() {
    return file.sides().write().outlook();
  }

  @Override
  public long otherCommits() {
    return outlook().otherCommits();
  }

  @Override
  public boolean keepsAside() {
    return outlook().keepsAside();
  }

  @Override
  public Optional<MergePhase> mirrorPhase() {
    return outlook().mirrorPhase();
  }

  @Override
  public boolean remembersMoves(int origin) {
    return outlook().remembersMoves(origin);
  }

  @Override
  public boolean hasUniqueIndexes(String table) {
    return outlook().hasUniqueIndexes(table);
  }

  @Override
  public boolean applicationReads() {
    return outlook().applicationReads();
  }

  @Override
  public void awaitTurn(boolean migrating, BooleanSupplier urgent) {
    outlook().awaitTurn(migrating, urgent);
  }

  @Override
  public void endTurn(boolean yielded) {
    outlook().endTurn(yielded);
  }

  @Override
  public OpenTransactions openTransactions() {
    return outlook().openTransactions();
  }

  @Override
  public void checkBeforeCommit(Runnable check) {
    outlook().checkBeforeCommit(check);
  }

  @Override
  public void releaseMemory() {
    outlook().releaseMemory();
  }
}
