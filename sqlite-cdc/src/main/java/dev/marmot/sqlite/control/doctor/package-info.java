/**
 * Examines a file before (or while) it is replicated and explains what it finds. Reads only.
 *
 * <p>{@link dev.marmot.sqlite.control.doctor.Doctor} is the entry, {@link
 * dev.marmot.sqlite.control.doctor.Report} what it says.
 */
@NullMarked
package dev.marmot.sqlite.control.doctor;

import org.jspecify.annotations.NullMarked;
