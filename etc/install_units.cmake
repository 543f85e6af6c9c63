# SPDX-License-Identifier: GPL-2.0-or-later
# Writes the units for the prefix that this installation has, and installs them.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
set(folder "@CMAKE_CURRENT_BINARY_DIR@/systemd${prefix}")
get_filename_component(SBIN "@CMAKE_INSTALL_SBINDIR@" ABSOLUTE BASE_DIR "${prefix}")
get_filename_component(BIN "@CMAKE_INSTALL_BINDIR@" ABSOLUTE BASE_DIR "${prefix}")
set(LIBEXEC "${prefix}/lib/regha")
# configure_file() uses a temporary file with a fixed name, so installations from one build must take turns.
file(LOCK "${folder}" DIRECTORY)
foreach(unit @units@)
  configure_file("@CMAKE_CURRENT_SOURCE_DIR@/systemd/${unit}" "${folder}/${unit}" @ONLY)
  file(INSTALL "${folder}/${unit}" DESTINATION /usr/lib/systemd/system)
endforeach()
configure_file("@CMAKE_CURRENT_SOURCE_DIR@/needrestart/regha.conf" "${folder}/regha.conf" @ONLY)
file(INSTALL "${folder}/regha.conf" DESTINATION /etc/needrestart/conf.d)
file(LOCK "${folder}" DIRECTORY RELEASE)
