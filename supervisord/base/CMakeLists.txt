# SPDX-License-Identifier: GPL-2.0-or-later
regha_pure(supervisord/base bundle certificate checksum duration edit event_id field heap histogram registry_environment segment strbuf url wire)
add_library(base STATIC address.c arena.c channel.c confine.c digest.c err.c file.c log.c loop.c monotime.c options.c
  process.c proxy.c raw.c registry_environment_file.c sealed.c service.c wall_clock.c work.c)
target_include_directories(base SYSTEM PRIVATE ${EV_INCLUDE})
target_link_libraries(base PUBLIC supervisord_base_pure strict
  PRIVATE ${EV_LIBRARY} PkgConfig::CAPNG PkgConfig::SODIUM PkgConfig::SYSTEMD)
# Separate, so that only the programs that send S3 requests link libcurl.
add_library(s3 STATIC s3.c)
target_link_libraries(s3 PUBLIC base PkgConfig::CURL PRIVATE PkgConfig::MD PkgConfig::SODIUM)
