/** Tests of the examination of files. */
@NullMarked
package dev.marmot.sqlite.control.doctor;

import org.jspecify.annotations.NullMarked;
