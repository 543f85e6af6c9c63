# SPDX-License-Identifier: GPL-2.0-or-later
regha_pure(supervisord/tools/init restart)
add_library(init STATIC admin.c credential.c dirs.c pidfile.c launcher_policy.c program.c spawn.c
  supervisor.c)
target_link_libraries(init PUBLIC supervisord_tools_init_pure base strict)
regha_program(regha-init main.c)
target_link_libraries(regha-init PRIVATE init)
