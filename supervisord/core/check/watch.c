/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/check/watch.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/net/url.h"
#include "supervisord/bundle/client_check.h"
#include "supervisord/core/check/history.h"
#include "supervisord/issuer/token.h"
#include "supervisord/settings/model/client_check.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/vip_health.h"

#define CHALLENGE_MAX_AGE_NS (30 * NS_PER_MINUTE)
#define SETTLE_NS            (2 * NS_PER_S) /* Former processes may respond for this long after a change. */

struct runner {
    struct core *core;
    char registry_name[SETTINGS_NAME_BYTES];
    struct probe_check *check;
    bool is_running;
    struct check_verdict_run run;
    struct monotime challenge_expires_at;
    /* Of all that makes the former results obsolete: the current one, and that of the last run. */
    uint64_t config_hash, checked_config_hash;
    struct monotime config_changed_at;
    struct monotime push_tokens_expire_at; /* The core's value at the last upload. */
};

struct check_watch {
    struct check_history history;
    struct runner runners[SETTINGS_REGISTRIES_MAX]; /* In the order of the registries. */
};

/* Results. */

static enum probe_failure_reason get_probe_reason(const struct check_verdict_path *path)
{
    static const enum probe_failure_reason early_reasons[] = {
        [PROBE_CHECK_NAME] = PROBE_REASON_DNS_ERROR,
        [PROBE_CHECK_CONNECTION] = PROBE_REASON_UNREACHABLE,
        [PROBE_CHECK_TLS] = PROBE_REASON_TLS_ERROR};

    if (path->result.cause == PROBE_CHECK_CAUSE_TIMEOUT)
        return PROBE_REASON_TIMEOUT;
    return path->step <= PROBE_CHECK_TLS ? early_reasons[path->step] : PROBE_REASON_BAD_STATUS;
}

/* The probe NAME-public shows the steps up to the challenge, and NAME-realm those up to the login. */
static void update_probe(const struct runner *runner, const struct world_registry *registry,
                         const struct probe_check_result *result, enum probe_check_step last_step)
{
    const struct check_verdict_path *path = &registry->check.pull;
    const struct probe_check_step_result *step = &result->steps[last_step];
    struct probe_passive_result passive = {.outcome = PROBE_OUTCOME_SUCCESS,
                                           .text = step->text,
                                           .started_at = runner->run.started_at,
                                           .certificate_expiry_s = result->certificate_expiry_s};

    if (step->state != PROBE_CHECK_WORKS && step->cause != PROBE_CHECK_CAUSE_NO_LOGIN) {
        passive.outcome =
            path->state >= CHECK_VERDICT_SUSPECT ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_UNKNOWN;
        passive.reason = get_probe_reason(path);
        passive.text = path->result.text;
    }
    probe_set_deliver_passive_result(runner->core->world.probes,
                                     last_step == PROBE_CHECK_LOGIN
                                         ? registry->settings.realm_probe_name
                                         : registry->settings.public_probe_name,
                                     &passive, path->checked_at);
}

static void log_transition(const struct runner *runner, const struct check_verdict_path *before,
                           const struct check_verdict_path *after, struct monotime now)
{
    const bool fails = after->state == CHECK_VERDICT_FAILS;
    const struct journal_entry entry = {WORLD_EVENT_PROBE,
                                        fails ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
                                        runner->registry_name, "", ""};

    if (fails && before->state != CHECK_VERDICT_FAILS)
        journal_add(&runner->core->world, now, &entry, "the client check fails (%s: %s)",
                    probe_check_result_step_name(after->step), after->result.text);
    else if (!fails && before->state == CHECK_VERDICT_FAILS)
        journal_add(&runner->core->world, now, &entry, "the client check no longer fails (%s)",
                    probe_check_result_step_name(before->step));
}

static void handle_result(void *owner, const struct probe_check_result *result, struct monotime now)
{
    struct runner *runner = owner;
    const struct world *world = &runner->core->world;
    struct world_registry *registry = world_find_registry(world, runner->registry_name);

    runner->is_running = false;
    if (!registry)
        return;
    const struct check_verdict before = registry->check;
    const struct check_verdict_path *pull = &registry->check.pull;
    runner->run.is_busy = world_vip_health_is_registry_busy(world, registry, now);
    check_verdict_record(&registry->check, &runner->run, result, now);
    if (pull->state >= CHECK_VERDICT_SUSPECT || pull->result.cause != before.pull.result.cause)
        runner->challenge_expires_at = now;
    log_transition(runner, &before.pull, pull, now);
    log_transition(runner, &before.upload, &registry->check.upload, now);
    update_probe(runner, registry, result, PROBE_CHECK_CHALLENGE);
    update_probe(runner, registry, result, PROBE_CHECK_LOGIN);
}

/* The circumstances of a run. The history holds these hashes, so their inputs must stay the same. */

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return fnv64_add(hash, text, strlen(text) + 1);
}

/* A VIP that moves to another subnet is still the same path. */
static uint32_t hash_url(const struct settings_registry *registry,
                         const struct probe_check_params *params)
{
    const struct url_substring host = url_split(params->url).host;
    const bool is_vip = settings_client_check_is_vip_url(registry, params->url);
    const uint64_t hash = hash_text(FNV64_INIT, is_vip ? host.start + host.length : params->url);

    return (uint32_t)hash_text(hash, params->address);
}

static bool have_nodes_same_rules(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const uint32_t rules = node->status.proxy.loaded_rules;

        if (!node->is_local && world_node_has_recent_status(node, now) && rules != 0 &&
            rules != world->proxy.hashes.loaded_rules)
            return false;
    }
    return world->proxy.hashes.loaded_rules != 0;
}

static uint32_t hash_access(const struct world *world, const struct world_registry *registry,
                            const struct registry_config_info *info, struct monotime now)
{
    uint64_t hash = hash_text(hash_text(FNV64_INIT, info->external_url), info->auth_backend);

    if ((registry->bundle.digest[0] != '\0' &&
         bundle_client_check_is_changing(registry->bundle_consensus)) ||
        (registry->settings.has_node_proxy && !have_nodes_same_rules(world, now)))
        return 0;
    if (registry->settings.has_node_proxy) {
        hash = fnv64_add_value(hash, world->proxy.hashes.loaded_rules);
        hash = fnv64_add_value(hash, world->proxy.hashes.local_rules);
    }
    for (size_t i = 0; i < info->endpoint_count; i++)
        if (info->endpoints[i].kind == REGISTRY_ENDPOINT_TOKEN_SERVER ? !info->has_roles
                                                                      : info->may_redirect)
            hash = hash_text(hash, info->endpoints[i].host);
    return (uint32_t)hash;
}

/* Sets the access hash of the next run. Returns true once for each change, when it has settled. */
static bool observe_config(struct runner *runner, const struct world_registry *registry,
                           const struct registry_config_info *info, struct monotime now)
{
    const uint32_t access_hash = hash_access(&runner->core->world, registry, info, now);
    uint64_t hash = hash_text(FNV64_INIT, registry->bundle.digest);

    hash = fnv64_add_value(hash, access_hash);
    hash = fnv64_add_value(hash, (uint64_t)registry->ready_pid);
    if (hash != runner->config_hash)
        runner->config_changed_at = now;
    runner->config_hash = hash;
    if (monotime_since(runner->config_changed_at, now) < SETTLE_NS) {
        if (runner->run.access_hash != access_hash)
            runner->run.access_hash = 0;
        return false;
    }
    const bool is_new = access_hash != 0 && hash != runner->checked_config_hash;
    runner->run.access_hash = access_hash;
    runner->checked_config_hash = hash;
    return is_new;
}

/* Runs. */

static void start_run(struct runner *runner, const struct world_registry *registry,
                      const struct registry_config_info *info, struct monotime now)
{
    const struct settings_registry *settings = &registry->settings;
    const struct agreement *agreement = registry->bundle_consensus;
    const char *key = bundle_client_check_find_file(agreement, info->signing_key_path);
    /* Such a proxy can change at any time. */
    const bool has_foreign_proxy = settings->is_behind_proxy && !settings->has_node_proxy;
    struct core *core = runner->core;
    struct probe_check_params params =
        settings_client_check_derive(core->world.settings, settings, info);
    CLEANUP(cleanup_free_string) char *token = NULL;
    struct err ignored_err;

    if (runner->run.has_upload && key) {
        token = issuer_token_sign_once(key, PROBE_CHECK_USER, PROBE_CHECK_REPOSITORY,
                                       ISSUER_TOKEN_UPLOAD_ACTIONS);
        runner->push_tokens_expire_at = core->push_tokens_expire_at;
    }
    if (key && params.own_challenge)
        issuer_token_read_key_id(key, params.own_key_id);
    params.upload_token = token;
    params.certificate = bundle_client_check_find_file(agreement, info->certificate_path);
    params.options.hides_image = !core->world.settings->metrics.shows_names;
    params.options.tests_proxy_rules =
        token && settings->is_behind_proxy &&
        check_verdict_has_untested_rules(&registry->check, runner->run.access_hash);
    params.options.reuses_challenge =
        !monotime_is_deadline_reached(runner->challenge_expires_at, now) && !has_foreign_proxy;
    if (!params.options.reuses_challenge)
        runner->challenge_expires_at = monotime_add(now, CHALLENGE_MAX_AGE_NS);
    runner->run.url_hash = hash_url(settings, &params);
    runner->run.started_at = now;
    if (runner->check ||
        probe_check_new(core->loop, handle_result, runner, &runner->check, &ignored_err) == 0)
        runner->is_running = probe_check_start(runner->check, &params, now, &ignored_err) == 0;
}

static bool is_disabled(const struct world *world, const struct settings_registry *registry)
{
    return settings_is_local_node_witness(world->settings) ||
           operator_probe_override(&world->overrides, registry->public_probe_name) ||
           operator_probe_override(&world->overrides, registry->realm_probe_name);
}

/* A standby node issues no tokens, but its verdict must not become outdated either. */
static bool has_client_pushed(const struct runner *runner, struct monotime now)
{
    const struct world *world = &runner->core->world;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local && world_node_has_recent_status(node, now) &&
            node->status.has_push_tokens)
            return true;
    }
    return runner->core->push_tokens_expire_at.ns > runner->push_tokens_expire_at.ns;
}

static void poll_registry(struct runner *runner, struct world_registry *registry,
                          struct monotime now)
{
    const struct core *core = runner->core;
    const struct registry_cache_entry *entry =
        registry_cache_find(&core->registry_cache, registry->settings.params.config_path);
    struct check_verdict *verdict = &registry->check;

    if (runner->is_running || !entry || !registry->settings.is_config_parsed)
        return;
    if (is_disabled(&core->world, &registry->settings)) {
        *verdict = (struct check_verdict){.history.url_hash = 0};
        return;
    }
    const struct registry_config_info *info =
        entry->has_bundle_info ? &entry->merged_info : &entry->local_file_info;
    if (observe_config(runner, registry, info, now)) {
        runner->challenge_expires_at = now;
        check_verdict_expire(verdict);
    }
    runner->run.has_upload =
        check_verdict_is_upload_due(verdict, has_client_pushed(runner, now), now);
    if (runner->run.has_upload || check_verdict_is_pull_due(verdict, now))
        start_run(runner, registry, info, now);
}

void check_watch_poll(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct runner *runner = &core->check_watch->runners[i];
        const char *name = core->world.registries[i]->settings.params.name;

        if (strcmp(runner->registry_name, name) != 0) {
            probe_check_free(runner->check);
            *runner = (struct runner){.core = core};
            snprintf(runner->registry_name, sizeof(runner->registry_name), "%s", name);
        }
        poll_registry(runner, core->world.registries[i], now);
    }
    check_history_save(&core->check_watch->history, &core->world, now);
}

int check_watch_new(struct core *core, struct err *err)
{
    core->check_watch = calloc(1, sizeof(*core->check_watch));
    return core->check_watch ? 0 : err_set(err, ENOMEM, "out of memory for the client check");
}

void check_watch_load_history(struct core *core)
{
    check_history_init(&core->check_watch->history, core->loop, &core->world);
}

void check_watch_free(struct core *core)
{
    if (!core->check_watch)
        return;
    for (size_t i = 0; i < SETTINGS_REGISTRIES_MAX; i++)
        probe_check_free(core->check_watch->runners[i].check);
    check_history_fini(&core->check_watch->history);
    free(core->check_watch);
}
