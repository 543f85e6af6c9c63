# SPDX-License-Identifier: GPL-2.0-or-later
# regha-launcher. message.c is also linked by reghad.
regha_pure(registry-launcher bundle_paths fsm goal_check hook_queue listen policy_file
  restart)
target_link_libraries(registry_launcher_pure PUBLIC supervisord_base_pure)

add_library(registry_message STATIC message.c)
target_link_libraries(registry_message PUBLIC base)

add_library(registry_launcher STATIC bundle_choice.c bundle_dir.c bus.c cgroup.c child.c collector.c
  exec.c exec_probes.c files.c goals.c helper.c hooks.c instance.c policy.c port.c
  process.c process_pair.c program.c report.c runner.c state_file.c supervise.c unit.c)
target_link_libraries(registry_launcher
  PUBLIC registry_launcher_pure registry_message base PkgConfig::SODIUM
  PRIVATE PkgConfig::SYSTEMD)

regha_program(regha-launcher main.c)
target_link_libraries(regha-launcher PRIVATE registry_launcher)
