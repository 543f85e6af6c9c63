/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup_config - answers as files: regha.conf, and the configuration of a registry on MinIO; and the
 * words with which regha-setup ends.
 *
 * Pure. Source: Distribution, "Configuring a registry", storage.s3; what is written is for 2.8 and 3.
 */
#ifndef SUPERVISORD_SETUP_CONFIG_H
#define SUPERVISORD_SETUP_CONFIG_H

#include "base/strbuf.h"
#include "supervisord/setup/answers.h"

#define SETUP_CONFIG_REGHA    "/etc/regha/regha.conf"
#define SETUP_CONFIG_KEY      "/etc/regha/cluster.key"
#define SETUP_CONFIG_REGISTRY "/etc/docker/registry/config.yml"
#define SETUP_CONFIG_BYTES    16384

/* The registry reads both, which it could not where most programs keep theirs. */
#define SETUP_CONFIG_CERTIFICATE "/etc/docker/registry/tls.crt"
#define SETUP_CONFIG_PRIVATE_KEY "/etc/docker/registry/tls.key"

void setup_config_registry(const struct setup_answers *answers, struct strbuf *text);
void setup_config_regha(const struct setup_answers *answers, struct strbuf *text);

/*
 * The value of the first line "KEY: VALUE" in a registry's configuration, however deep it stands,
 * without its quotes. "" if there is none, or none that fits or is easy to read.
 */
void setup_config_find(const char *yaml, const char *key, char *ret_value, size_t size_bytes);

/* Words on what clients need; `tls`: the registry has certificates. */
void setup_config_client_instructions(const struct setup_answers *answers, bool tls,
                                      struct strbuf *text);

/*
 * Words on what the nodes other than `self` need, which fetch the file `carrier` from here; `sudo` is
 * "sudo " for a person who becomes root by it. Nothing if there are none.
 */
void setup_config_join_instructions(const struct setup_answers *answers, size_t self,
                                    const char *join_path, const char *sudo, struct strbuf *text);

#endif
