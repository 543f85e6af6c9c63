/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replace - lets a test mock a function of the program.
 *
 * After REPLACE(probe_set_count); all calls to that function from other files go to
 * __wrap_probe_set_count(), which the test defines. tests/supervisord/CMakeLists.txt finds the line
 * and passes the option to the linker.
 */
#ifndef TESTS_REPLACE_H
#define TESTS_REPLACE_H

#define REPLACE(function) typeof(function) __wrap_##function

#endif
