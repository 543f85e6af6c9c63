# SPDX-License-Identifier: GPL-2.0-or-later
# regha-launcher. message.c is also linked by reghad.
regha_pure(registry-launcher bundle/paths bundle/users drain/drain fsm validation jobs/hook_queue port/listen
  spawn/allowlist_parse restart)
target_link_libraries(registry_launcher_pure PUBLIC supervisord_base_pure)

add_library(registry_message STATIC message.c)
target_link_libraries(registry_message PUBLIC base)

add_library(registry_launcher STATIC bundle/selector.c bundle/dir.c backend/dbus.c spawn/cgroup.c
  spawn/child.c gc_runner.c backend/exec.c jobs/exec_probes.c bundle/config_capture.c ipc_server.c
  spawn/helper_process.c jobs/hooks.c instance.c spawn/allowlist.c port/checker.c spawn/process.c
  backend/process_tracker.c backend/program.c report.c spawn/program_runner.c backend/state_file.c
  supervisor.c backend/unit.c drain/meter.c inert.c)
target_link_libraries(registry_launcher
  PUBLIC registry_launcher_pure registry_message base PkgConfig::SODIUM
  PRIVATE certificate PkgConfig::SYSTEMD)

regha_program(regha-launcher main.c)
target_link_libraries(regha-launcher PRIVATE registry_launcher)
