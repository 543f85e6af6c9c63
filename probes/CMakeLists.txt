# SPDX-License-Identifier: GPL-2.0-or-later
# A library for reghad.
regha_pure(probes challenge echo health locator outcome params redis_reply reply request schedule
  target transfer verdict verdict_page verdict_plain verdict_registry verdict_store)
target_link_libraries(probes_pure PUBLIC supervisord_base_pure)
# Secret files, which the configuration checks, too.
add_library(probe_credential STATIC credential.c)
target_link_libraries(probe_credential PUBLIC base strict)
add_library(probe_json STATIC json.c)
target_link_libraries(probe_json PUBLIC base strict PRIVATE PkgConfig::JSON)
add_library(probes STATIC bucket.c curl_loop.c exec.c file.c http.c http_end.c http_tls.c ping.c
  redis.c set.c web_asker.c)
target_link_libraries(probes PUBLIC probes_pure probe_credential probe_json base strict PRIVATE s3)
