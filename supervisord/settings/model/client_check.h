/* SPDX-License-Identifier: GPL-2.0-or-later */
/* model/client_check - the parameters of a registry's client check, for reghad and the tools. */
#ifndef SUPERVISORD_SETTINGS_MODEL_CLIENT_CHECK_H
#define SUPERVISORD_SETTINGS_MODEL_CLIENT_CHECK_H

#include "probes/check/message.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/model.h"

/* The result points into the arguments. The caller adds the certificate and the upload's token. */
struct probe_check_params settings_client_check_derive(const struct settings *settings,
                                                       const struct settings_registry *registry,
                                                       const struct registry_config_info *info);

/* Makes the check connect to the VIP. Returns false if clients connect to a reverse proxy instead. */
bool settings_client_check_use_vip(const struct settings_registry *registry,
                                   const struct registry_config_info *info,
                                   struct probe_check_params *params);

/* Whether `url` has the VIP as its host. The probes send their login there even without TLS. */
bool settings_client_check_is_vip_url(const struct settings_registry *registry, const char *url);

#endif
