# SPDX-License-Identifier: GPL-2.0-or-later
regha_test(supervisord/init/restart init)
regha_test(supervisord/init/launcher_policy init)
add_test(NAME supervisord/init/init COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/init_test.py $<TARGET_FILE:regha-init>)
set_tests_properties(supervisord/init/init PROPERTIES TIMEOUT 120 SKIP_RETURN_CODE 77 LABELS root)
