# SPDX-License-Identifier: GPL-2.0-or-later
regha_pure(supervisord/base bundle net/checksum duration edit_distance event_id
  journald_field heap histogram registry_environment net/s3_response net/tcp_segment store_kind strbuf net/url ipc/wire
  nfs os/mountinfo text/htpasswd text/htpasswd_fault cli/groups cli/line cli/state cli/suggest cli/table)
add_library(base STATIC net/address.c arena.c ipc/bundle_builder.c ipc/channel.c os/privileges.c digest.c err.c file.c
  log.c loop.c monotime.c os/options.c os/process.c net/proxy.c net/raw_sockets.c net/tcp_probe.c net/tcp_statistics.c
  registry_environment_file.c ipc/sealed_memfd.c os/systemd_notify.c wall_clock.c os/child_job.c
  os/directory_lock.c os/kept_fds.c
  os/file_save.c os/memory.c os/mount.c os/secrets.c os/trace.c os/version.c net/listener.c
  net/ca_store.c net/port_owner.c net/tcp_sockets.c net/allowed_networks.c cli/help.c)
target_include_directories(base SYSTEM PRIVATE ${EV_INCLUDE})
target_link_libraries(base PUBLIC supervisord_base_pure strict
  PRIVATE ${EV_LIBRARY} PkgConfig::CAPNG PkgConfig::SODIUM PkgConfig::SYSTEMD)
# Separate, so that only the programs that send HTTP requests link libcurl.
add_library(s3 STATIC net/ca_store_curl.c net/http_client.c net/s3.c net/trace_curl.c)
target_link_libraries(s3 PUBLIC base PkgConfig::CURL PRIVATE PkgConfig::CRYPTO PkgConfig::SODIUM)
target_compile_definitions(s3 PRIVATE OPENSSL_API_COMPAT=0x10100000L) # MD5() is deprecated in 3.0.
# Separate, so that only the programs that read certificates link libcrypto.
add_library(certificate STATIC net/certificate.c)
target_link_libraries(certificate PUBLIC base PRIVATE PkgConfig::CRYPTO)
# Separate, so that only the HTTP servers link libmicrohttpd.
add_library(http_listener STATIC net/http_listener.c)
target_link_libraries(http_listener PUBLIC base PkgConfig::MICROHTTPD)
