/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxy_gate - makes an nginx without the cluster's rules refuse clients, even if no updater runs.
 *
 * The root writer names a file after the hash of the wanted rules, and reghad creates a second file
 * once those rules are overdue. nginx then serves only if the root writer's file is named after the
 * hash of its own rules; see etc/nginx/nginx.conf. Forced rules are never undone, so the root writer
 * itself marks them as overdue. All these files are on a tmpfs, so nothing here blocks.
 */
#ifndef SUPERVISORD_SETTINGS_PROXY_GATE_H
#define SUPERVISORD_SETTINGS_PROXY_GATE_H

#include <stdint.h>

#include "base/err.h"

/* A proxy keeps its former rules for this long, so that `reghactl proxy rules` can undo a change. */
#define PROXY_GATE_GRACE_S 120

/* For root. `rules` is NULL if there are none. */
int proxy_gate_set_wanted(const char *rules, bool is_forced, struct err *err);

/*
 * Root requests an update after it has saved a configuration, and the updater takes the request before
 * it reads one. Each change is therefore either read or leaves a request, which starts the updater.
 */
void proxy_gate_request_update(void);
bool proxy_gate_take_update_request(void); /* Returns whether there was a request. */

/* For reghad. `loaded_hash` is 0 if it is unknown. Returns whether the wanted rules are overdue. */
bool proxy_gate_update(uint32_t loaded_hash);

/* With allowed_networks, nginx serves only while reghad confirms with this file that 443 is filtered. */
#define PROXY_GATE_FILTERED_PATH "/run/regha/reghad/proxy-filtered"

void proxy_gate_set_filtered(bool is_filtered);
bool proxy_gate_is_proxy_started(void); /* Already true before nginx opens its port. */

/* Root records that nginx's rules may refuse clients. reghad then lets no client bypass nginx. */
int proxy_gate_set_mandatory(bool is_mandatory, struct err *err);
bool proxy_gate_is_mandatory(void);

#endif
