/** Tests of the parts of the write side that need no file. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.apply;
