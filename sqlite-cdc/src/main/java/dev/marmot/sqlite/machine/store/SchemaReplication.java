package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.migration.apply.SchemaApplier;
import dev.marmot.sqlite.migration.capture.MigrationWatch;

/** Capture and apply of a file's schema changes, where they replicate. */
record SchemaReplication(MigrationWatch capture, SchemaApplier apply) {}
