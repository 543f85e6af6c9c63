/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - generates regha.conf and the registry's config.yml for a new cluster.
 *
 * Pure: no I/O, clock or global state. Source: Distribution, "Configuring a registry", storage.s3.
 * The output works with versions 2.8 and 3.
 */
#ifndef SUPERVISORD_SETUP_MODEL_CONFIG_H
#define SUPERVISORD_SETUP_MODEL_CONFIG_H

#include "base/strbuf.h"
#include "supervisord/tools/setup/model/answers.h"

#define SETUP_CONFIG_STORAGE_CA_PATH  "/etc/regha/storage-ca.crt"
#define SETUP_CONFIG_CLUSTER_KEY_PATH "/etc/regha/cluster.key"
#define SETUP_CONFIG_REGISTRY_DIR     "/etc/docker/registry"
#define SETUP_CONFIG_REGISTRY_PATH    SETUP_CONFIG_REGISTRY_DIR "/config.yml"
/* For a cluster beside an old registry that uses that directory. */
#define SETUP_CONFIG_SEPARATE_REGISTRY_PATH "/etc/regha/registry/config.yml"
#define SETUP_CONFIG_TEXT_BYTES             16384

/* The element of `registries` in regha.conf. */
#define SETUP_CONFIG_REGISTRY_UNIT "docker-registry.service"
#define SETUP_CONFIG_REGISTRY_ENTRY                                                                \
    "{\n"                                                                                          \
    "    config = \"" SETUP_CONFIG_REGISTRY_PATH "\";\n"                                           \
    "    mode = \"active-active\";\n"                                                              \
    "}"

void setup_config_format_registry_yaml(const struct setup_answers *answers, struct strbuf *text);
void setup_config_format_regha_conf(const struct setup_answers *answers, struct strbuf *text);

/*
 * Returns the hour (UTC) of the daily garbage collection of a cluster that is set up at `wall_ns`.
 * Half a day later is probably at night, and keeps the first run away from the first pushes.
 */
unsigned setup_config_choose_gc_hour(int64_t wall_ns);

#endif
