# SPDX-License-Identifier: GPL-2.0-or-later
# Each directory lists the tests of the product directory with the same name. README.md explains
# the labels.
foreach(folder supervisord/base supervisord supervisord/ctl supervisord/init vrrp vrrp/net probes registry-launcher)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(etc)
add_subdirectory(fuzz)

# For tests/lint/purity.py.
get_property(pure_objects GLOBAL PROPERTY REGHA_PURE_OBJECTS)
file(GENERATE OUTPUT pure_objects.txt CONTENT "${pure_objects}")
