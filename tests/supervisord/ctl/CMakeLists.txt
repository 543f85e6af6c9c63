# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of supervisord/ctl
regha_test(supervisord/ctl/response supervisord_tools_ctl_pure)
regha_test(supervisord/ctl/table_fit ctl)
target_compile_definitions(supervisord_ctl_table_fit_test PRIVATE GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")
regha_test(supervisord/ctl/key ctl)
regha_test(supervisord/ctl/colour ctl)
regha_test(supervisord/ctl/reghactl world_fixture commands)
regha_level(root supervisord/ctl/reghactl)
target_compile_definitions(supervisord_ctl_reghactl_test
  PRIVATE REGHACTL="$<TARGET_FILE:reghactl>")
add_dependencies(supervisord_ctl_reghactl_test reghactl)
