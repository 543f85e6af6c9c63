/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify - checks through the clients' URL that a kept proxy forwards to the cluster.
 *
 * If the proxy does not serve this machine, the operator sends the request from a client, and enters the
 * code of reply.h. Each function does nothing unless a proxy stays.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_VERIFY_H
#define SUPERVISORD_SETUP_ADOPT_VERIFY_H

#include "probes/check/message.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"

/* To initialize it, set the first three members and zero the rest. */
struct setup_adopt_verifier {
    const struct setup_options *options;
    const struct setup_machine *machine;
    const struct setup_adopt_record *record;
    struct probe_check_result baseline; /* See pull.h. */
    char login[1024];                   /* "USER:PASSWORD" or "". */
    bool is_login_settled;              /* No pull prompts for another one. */
    bool needs_client, has_code_from_client;
    struct err
        refusal; /* What this machine got before the stop, while a client reached the cluster. */
};

/* Fails if the URL leads to no registry. Sets `has_login`. */
int setup_adopt_verify_url(struct setup_adopt_kept_proxy *proxy, struct err *err);

/* Replaces `login`, also without a proxy. An empty user leaves none. */
int setup_adopt_verify_prompt_login(struct setup_adopt_verifier *verifier, const char *prompt,
                                    struct err *err);

/* Obtains the login, and fails if no check will be possible. */
int setup_adopt_verify_prepare(struct setup_adopt_verifier *verifier, struct err *err);

/* Call while the old registry serves. A relay in the registry's place needs no change of the backend. */
int setup_adopt_verify_await_backend(struct setup_adopt_verifier *verifier, struct err *err);

/* Call before the cluster accepts pushes. */
int setup_adopt_verify_cluster(struct setup_adopt_verifier *verifier, struct err *err);

void setup_adopt_verify_fini(struct setup_adopt_verifier *verifier);

#endif
