# SPDX-License-Identifier: GPL-2.0-or-later
# What systemd, polkit and the kernel find only in their own folders goes there, whatever the prefix
# of the programs is; DESTDIR goes before all of it.
set(units reghad.service regha-vrrp.service regha-net.service regha-launcher.service regha-issuer.service
  regha-orphan.service regha-drain.service regha-registry@.service regha-restart.service regha-restart.path
  regha-requirements.service regha-requirements.timer regha-requirements.path
  regha-renew.service regha-renew.timer regha-certbot.service regha-finish-gc.service
  regha-sync.service regha-sync.path
  regha-store.service regha-store.path regha-renew.path regha-monitor.service regha-monitor.path
  regha-backup.service regha-backup.path regha-proxy.service regha-proxy-update.service regha-proxy-update.path
  regha-proxy-update.timer)
# Where the programs are is known when they are installed: cmake --install --prefix.
configure_file(install_units.cmake install_units.cmake @ONLY)
install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/install_units.cmake)
install(PROGRAMS after-install certbot-request garage-unit install-and-join join-nodes DESTINATION lib/regha)
install(FILES systemd/garage.service.in DESTINATION lib/regha)
install(FILES nginx/nginx.conf DESTINATION lib/regha)
install(PROGRAMS nginx/nginx proxy-control DESTINATION lib/regha)
install(FILES sysusers.d/regha.conf DESTINATION /usr/lib/sysusers.d)
install(FILES tmpfiles.d/regha.conf DESTINATION /usr/lib/tmpfiles.d)
install(FILES sysctl.d/50-regha.conf DESTINATION /usr/lib/sysctl.d)
install(FILES polkit/50-regha.rules DESTINATION /usr/share/polkit-1/rules.d)
install(FILES polkit/regha.pkla DESTINATION lib/regha)
install(PROGRAMS restart-programs DESTINATION lib/regha)
install(PROGRAMS cache-login DESTINATION lib/regha)
configure_file(cache-login ${CMAKE_BINARY_DIR}/bin/cache-login COPYONLY) # regha-admin looks for it beside itself.
install(PROGRAMS systemd/regha-credentials systemd/regha-registry-slots DESTINATION /usr/lib/systemd/system-generators)
install(FILES journal/regha.catalog DESTINATION /usr/lib/systemd/catalog)
install(FILES regha.conf regha-container.conf registry-minio.yml systemd/regha-container-unit.conf DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(DIRECTORY ansible docker_auth DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

install(DIRECTORY container DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples USE_SOURCE_PERMISSIONS PATTERN *.deb EXCLUDE)

set(SHARE ${CMAKE_INSTALL_DATADIR}/regha)
install(FILES prometheus/alerts.yml prometheus/scrape.yml DESTINATION ${SHARE}/prometheus)
install(FILES grafana/regha.json DESTINATION ${SHARE}/grafana)
install(FILES bash-completion/reghactl DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
# Last, when all is in its place; not below DESTDIR, where a package is made.
install(SCRIPT register.cmake)
