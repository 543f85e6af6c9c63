/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/pull.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/http.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define RECOVERY_TIMEOUT_NS                                                                        \
    (15 * NS_PER_S) /* For a registry that starts, or a proxy that reloads. */

/* The targets. */

static const char *get_client_host(const struct setup_adopt_verifier *verifier)
{
    if (verifier->record->public_name[0] != '\0')
        return verifier->record->public_name;
    return verifier->record->is_process ? verifier->machine->local_address
                                        : verifier->machine->configured_values.virtual_address;
}

static uint16_t get_client_port(const struct registry_config_info *info)
{
    if (info->adoption.port != 0)
        return info->adoption.port;
    return info->has_node_proxy ? NODE_PROXY_PORT : info->port;
}

/* Otherwise the clients' name leads to the old machine or to a NAT, or is unknown here. */
static bool leads_to_cluster(const struct setup_adopt_verifier *verifier)
{
    const struct setup_machine *machine = verifier->machine;
    char address[ADDRESS_TEXT_BYTES];

    return verifier->record->proxy.url[0] != '\0' ||
           (setup_machine_resolve(machine, get_client_host(verifier), address) &&
            (setup_check_is_local_address(machine, address) ||
             strcmp(address, machine->configured_values.virtual_address) == 0));
}

static struct probe_check_params get_client_target(const struct setup_adopt_verifier *verifier)
{
    const struct registry_config_info *info = &verifier->machine->registry;
    const uint16_t default_port = info->uses_tls ? 443 : 80;
    const uint16_t port = get_client_port(info) == default_port ? 0 : get_client_port(info);
    struct probe_check_params target = {.options.allows_plain_login = leads_to_cluster(verifier)};

    if (verifier->record->proxy.url[0] != '\0')
        strbuf_format_message(target.url, sizeof(target.url), "%s", verifier->record->proxy.url);
    else
        strbuf_format_message(
            target.url, sizeof(target.url), "%s://%s%s", info->uses_tls ? "https" : "http",
            url_format_authority(get_client_host(verifier), port).text, info->url_prefix);
    return target;
}

static struct probe_check_params get_old_target(const struct setup_adopt_verifier *verifier)
{
    const struct setup_adopt_record *record = verifier->record;

    if (!record->is_process && record->public_name[0] == '\0' && record->proxy.url[0] == '\0')
        return (struct probe_check_params){.skip_reason = "the old registry's address is unknown"};
    return get_client_target(verifier);
}

static struct probe_check_params get_temporary_target(const struct setup_machine *machine)
{
    struct probe_check_params target = {
        .options = {.allows_plain_login = true, .accepts_any_name = true}};
    char url[SETUP_HTTP_URL_BYTES];

    setup_http_format_url(&machine->registry, machine->configured_values.virtual_address, url);
    strbuf_format_message(target.url, sizeof(target.url), "%s", url);
    return target;
}

/* One pull. */

static struct probe_check_result pull(const struct setup_adopt_verifier *verifier,
                                      const struct probe_check_params *target)
{
    CLEANUP(file_free) struct file certificate = {.bytes = NULL};
    struct probe_check_params params = *target;
    struct probe_check_result result = {.url = ""};
    const char *colon = strchr(verifier->login, ':');
    char user[sizeof(verifier->login)] = "";
    struct err err;

    if (colon) {
        params.user = memcpy(user, verifier->login, (size_t)(colon - verifier->login));
        params.password = colon + 1;
    }
    /* The cluster has a copy of the old registry's certificate. */
    if (file_read(verifier->machine->registry.certificate_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX,
                  &certificate, &err) == 0)
        params.certificate = certificate.bytes;
    params.ca_file = getenv("SSL_CERT_FILE");
    params.options.requires_image = verifier->record->sample_image[0] != '\0';
    params.image =
        params.options.requires_image ? verifier->record->sample_image : PROBE_CHECK_IMAGE;
    if (probe_check_run(&params, &result, &err) < 0)
        strbuf_format_message(result.steps[PROBE_CHECK_NAME].text, PROBE_CHECK_TEXT_BYTES, "%s",
                              err.text);
    /* The clients may have other name servers and rights than this machine. */
    const enum probe_check_step step = probe_check_result_find_pull_step(&result);
    if (verifier->baseline.steps[step].state != PROBE_CHECK_WORKS &&
        (step == PROBE_CHECK_NAME || result.steps[step].cause == PROBE_CHECK_CAUSE_DENIED))
        result.steps[step].state = PROBE_CHECK_NOT_VERIFIED;
    return result;
}

static bool is_regression(const struct setup_adopt_verifier *verifier,
                          const struct probe_check_result *result)
{
    const enum probe_check_step step = probe_check_result_find_pull_step(result);

    if (step >= PROBE_CHECK_MANIFEST && verifier->record->sample_image[0] == '\0')
        return false;
    return result->steps[step].state == PROBE_CHECK_FAILS &&
           verifier->baseline.steps[step].state == PROBE_CHECK_WORKS;
}

/* A refused password is not repeated, because that can lock the user out. */
static struct probe_check_result pull_with_retries(const struct setup_adopt_verifier *verifier,
                                                   const struct probe_check_params *target)
{
    const struct monotime deadline = monotime_add(monotime_now(), RECOVERY_TIMEOUT_NS);

    for (;;) {
        const struct probe_check_result result = pull(verifier, target);

        if (!is_regression(verifier, &result) ||
            result.steps[PROBE_CHECK_LOGIN].cause == PROBE_CHECK_CAUSE_REJECTED ||
            monotime_is_deadline_reached(deadline, monotime_now()))
            return result;
        admin_daemon_pause();
    }
}

static void print_result(const char *prefix, const struct probe_check_result *result)
{
    fprintf(stderr, "%s%s.\n", prefix, probe_check_result_summarize(result).text);
}

/* On a terminal, repeats a pull that needs a login. */
static int repeat_with_login(struct setup_adopt_verifier *verifier,
                             const struct probe_check_params *target,
                             struct probe_check_result *result, struct err *err)
{
    bool needs_login = setup_prompt_is_interactive(verifier->options) &&
                       !verifier->is_login_settled && verifier->login[0] == '\0' &&
                       !verifier->needs_client &&
                       result->steps[PROBE_CHECK_MANIFEST].cause == PROBE_CHECK_CAUSE_NO_LOGIN;

    while (needs_login) {
        const int r = setup_adopt_verify_prompt_login(
            verifier, "User for a check of pulls (empty to skip it)", err);

        if (r < 0)
            return r;
        verifier->is_login_settled = true;
        *result = pull(verifier, target);
        needs_login = result->steps[PROBE_CHECK_LOGIN].cause == PROBE_CHECK_CAUSE_REJECTED;
        if (needs_login)
            puts("The registry rejects that login.");
    }
    return 0;
}

/* The stages. */

static int pull_baseline(struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct probe_check_params target = get_old_target(verifier);

    verifier->baseline = pull(verifier, &target);
    const int r = repeat_with_login(verifier, &target, &verifier->baseline, err);
    if (r == 0)
        print_result("Before the stop: ", &verifier->baseline);
    return r;
}

/* Once the cluster has the old port, the cutover cannot be undone, so the temporary port stands in. */
static int check_cluster(const struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct probe_check_params target = get_temporary_target(verifier->machine);
    const struct probe_check_result result = pull_with_retries(verifier, &target);
    const enum probe_check_step step = probe_check_result_find_pull_step(&result);
    const enum probe_check_cause cause = result.steps[step].cause;

    if (!is_regression(verifier, &result))
        return 0;
    print_result("From the cluster: ", &result);
    /* The realm, or the address of another server, may become valid only with the cutover. */
    if (cause != PROBE_CHECK_CAUSE_REJECTED &&
        (step <= PROBE_CHECK_LOGIN || cause == PROBE_CHECK_CAUSE_OTHER_SERVER))
        return 0;
    return err_set(err, EPERM,
                   "the cluster refuses a pull that the old registry serves; nothing was stopped, "
                   "so correct the cluster, and repeat this command");
}

int setup_adopt_pull_before_stop(struct setup_adopt_verifier *verifier, struct err *err)
{
    const int r = pull_baseline(verifier, err);

    /* A proxy's login need not be valid behind the proxy, and must not travel there. */
    return r < 0 || verifier->record->proxy.has_login ? r : check_cluster(verifier, err);
}

int setup_adopt_pull_after_stop(const struct setup_adopt_verifier *verifier, struct err *err)
{
    if (verifier->record->proxy.url[0] == '\0')
        return 0;
    const struct probe_check_params target = get_client_target(verifier);
    const struct probe_check_result result = pull_with_retries(verifier, &target);
    if (!is_regression(verifier, &result))
        return 0;
    print_result("After the stop: ", &result);
    return err_set(err, EIO, "a pull through %s has worked only before the stop", target.url);
}

void setup_adopt_pull_after_undo(struct setup_adopt_verifier *verifier, bool is_starting)
{
    const struct probe_check_params target = get_old_target(verifier);
    struct err ignored_err;

    /* If an earlier command has stopped the registry, there is no baseline to wait for. */
    if (is_starting && verifier->baseline.url[0] == '\0') {
        verifier->baseline.steps[PROBE_CHECK_CONNECTION].state = PROBE_CHECK_WORKS;
        verifier->baseline.steps[PROBE_CHECK_TLS].state = PROBE_CHECK_WORKS;
        verifier->baseline.steps[PROBE_CHECK_CHALLENGE].state = PROBE_CHECK_WORKS;
    }
    struct probe_check_result result = pull_with_retries(verifier, &target);
    (void)repeat_with_login(verifier, &target, &result, &ignored_err);
    print_result("After the undo: ", &result);
    if (probe_check_result_summarize(&result).pulls == PROBE_CHECK_FAILS &&
        verifier->record->proxy.url[0] != '\0')
        fputs(
            "Check the proxy's backend, and reload the proxy: a restarted container can have another address.\n",
            stderr);
}

void setup_adopt_pull_after_cutover(struct setup_adopt_verifier *verifier)
{
    struct probe_check_params target = get_client_target(verifier);
    struct err ignored_err;

    if (!leads_to_cluster(verifier)) {
        strbuf_format_message(
            target.address, sizeof(target.address), "%s",
            url_format_authority(verifier->machine->configured_values.virtual_address, 0).text);
        target.options.allows_plain_login = true;
    }
    struct probe_check_result result = pull_with_retries(verifier, &target);
    (void)repeat_with_login(verifier, &target, &result, &ignored_err);
    if (is_regression(verifier, &result))
        fputs(
            "\nWarning: the cutover stays in effect, because the cluster may have accepted pushes.",
            stderr);
    print_result("\n", &result);
}
