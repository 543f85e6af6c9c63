/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - generates regha.conf, the configuration of a registry on MinIO, and the final
 * instructions of regha-setup.
 *
 * Pure: no I/O, clock or global state. Source: Distribution, "Configuring a registry", storage.s3.
 * The output works with versions 2.8 and 3.
 */
#ifndef SUPERVISORD_SETUP_CONFIG_H
#define SUPERVISORD_SETUP_CONFIG_H

#include "base/strbuf.h"
#include "supervisord/setup/answers.h"

#define SETUP_CONFIG_REGHA_PATH       "/etc/regha/regha.conf"
#define SETUP_CONFIG_CLUSTER_KEY_PATH "/etc/regha/cluster.key"
#define SETUP_CONFIG_REGISTRY_PATH    "/etc/docker/registry/config.yml"
#define SETUP_CONFIG_TEXT_BYTES       16384

/*
 * The TLS files are copied here, because the registry's user cannot read the directories where they
 * are usually kept.
 */
#define SETUP_CONFIG_CERTIFICATE_PATH "/etc/docker/registry/tls.crt"
#define SETUP_CONFIG_PRIVATE_KEY_PATH "/etc/docker/registry/tls.key"

void setup_config_format_registry_yaml(const struct setup_answers *answers, struct strbuf *text);
void setup_config_format_regha_conf(const struct setup_answers *answers, struct strbuf *text);

/*
 * Finds the first "KEY: VALUE" line at any depth of a registry's configuration, and stores the
 * value without quotes. Stores "" if there is none, or if it does not fit or is not a simple value.
 */
void setup_config_find_yaml_value(const char *yaml, const char *key, char *ret_value,
                                  size_t size_bytes);

/*
 * Appends the instructions for configuring clients such as docker. `has_tls` is true if the
 * registry has a certificate.
 */
void setup_config_add_client_instructions(const struct setup_answers *answers, bool has_tls,
                                          struct strbuf *text);

/*
 * Appends the instructions for setting up the other nodes, which copy the file `join_path` from
 * node `local_node_index`. `sudo_prefix` is "sudo " or "". Appends nothing if there is only one
 * node.
 */
void setup_config_add_join_instructions(const struct setup_answers *answers,
                                        size_t local_node_index, const char *join_path,
                                        const char *sudo_prefix, struct strbuf *text);

#endif
