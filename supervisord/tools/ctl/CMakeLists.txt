# SPDX-License-Identifier: GPL-2.0-or-later
# reghactl.
regha_pure(supervisord/tools/ctl response)
add_library(ctl STATIC client.c table_fit.c key.c colour.c session.c completion.c help.c)
target_link_libraries(ctl PUBLIC base supervisord_tools_ctl_pure PRIVATE PkgConfig::SODIUM PkgConfig::JSON)
regha_program(reghactl main.c)
target_link_libraries(reghactl PRIVATE ctl)
