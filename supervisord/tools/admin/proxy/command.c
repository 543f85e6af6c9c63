/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/command.h"

#include <errno.h>
#include <inttypes.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/settings/proxy_gate.h"
#include "supervisord/settings/proxy_report.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/nodes/states.h"
#include "supervisord/tools/admin/proxy/access.h"
#include "supervisord/tools/admin/proxy/image.h"
#include "supervisord/tools/admin/proxy/nginx.h"
#include "supervisord/tools/admin/proxy/tree.h"

#define RULES_BYTES_MAX ((size_t)64 * 1024)
/* Leaves time to undo a change before a node stops serving. */
#define WAIT_NS (PROXY_GATE_GRACE_S / 2 * NS_PER_S)

static int begin(const struct admin_call *call, struct admin_proxy_config *config, struct err *err)
{
    const bool is_off = cli_line_has(call->line, "--off");

    if (is_off == (call->line->argument_count > 0))
        return err_set(err, ADMIN_CALL_EUSAGE, "give either %s or --off",
                       call->line->command->arguments[0].placeholder);
    const int r = admin_proxy_load_config(config, err);
    /* --off must also work if the proxy can no longer run. */
    if (is_off && config->files)
        return 0;
    if (r < 0)
        return r;
    if (!config->info.has_node_proxy)
        return err_set(err, EPERM, "the node proxy is off: run reghactl setup --node-proxy");
    if (settings_is_local_node_witness(config->state->settings))
        return err_set(err, EPERM, "a witness has no proxy: run this command on another node");
    return 0;
}

static int run_change(struct admin_call *call, const struct admin_proxy_config *config,
                      admin_target_handler *handler, const void *argument, struct err *err)
{
    return admin_target_run(call, config->state->settings->registries[0].params.name, handler,
                            argument, err);
}

/* `subject` is "rules" or "web", and `text` the rules or the digest. */
static int wait_for_nodes(const struct admin_proxy_config *config, const char *subject,
                          const char *text, struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), WAIT_NS);

    if (!config->info.has_node_proxy)
        return 0;
    for (; !monotime_is_deadline_reached(deadline, monotime_now()); admin_daemon_pause()) {
        CLEANUP(cleanup_free_string) char *reply = NULL;

        if (admin_daemon_command(config->state->settings, &reply, err,
                                 "bundle admin proxy-%s %" PRIx32, subject,
                                 proxy_report_hash(text)) < 0)
            continue;
        reply[strcspn(reply, "\n")] = '\0';
        if (strcmp(reply, "done") == 0)
            return 0;
        if (string_has_prefix(reply, "rejected "))
            return err_set(err, EINVAL, "%s", reply + strlen("rejected "));
        (void)err_set(err, ETIMEDOUT, "timed out waiting for%s", reply + strcspn(reply, " "));
    }
    return -ETIMEDOUT;
}

static int check_all_reachable(const struct settings *settings, struct err *err)
{
    struct admin_node_state states[SETTINGS_NODES_MAX];

    if (settings->node_count <= 1)
        return 0;
    int r = admin_states_query(settings, states, err);
    for (size_t i = 0; r == 0 && i < settings->node_count; i++)
        if (!states[i].is_reachable && !settings->nodes[i].is_witness)
            r = err_set(err, EIO, "node %s became unreachable during the change",
                        settings->nodes[i].name);
    return r;
}

/* Rules. The text "" stands for none. */

#define FORCE_WARNING "all nodes respond with 503 until their nginx has loaded the new rules"

struct rules_change {
    const char *from; /* Unless it is NULL, only these rules are replaced. */
    const char *to;
    bool needs_all_nodes;
    bool is_forced;
};

static int commit_rules(struct admin_target *target, const void *argument, struct err *err)
{
    const struct rules_change *rules = argument;
    const struct admin_file *current = admin_change_get(target->change, ADMIN_PROXY_RULES);
    const char *unreachable = admin_change_find_unreachable_node(target->change);
    const bool is_on = rules->to[0] != '\0';

    if (rules->needs_all_nodes && unreachable)
        return err_set(
            err, EPERM,
            "node %s is unreachable, and would keep its former rules until it returns; --force overrides this, but " FORCE_WARNING,
            unreachable);
    if (rules->from && (!current || strcmp(current->data, rules->from) != 0))
        return err_set(err, EPERM, "another command has changed the rules");
    int r = admin_target_set_conf(target, "proxy_rules", is_on ? "true" : NULL, err);
    if (r >= 0 && is_on)
        r = admin_target_put_file(target, ADMIN_PROXY_RULES, rules->to, ADMIN_ACCESS_ROOT, err);
    if (!is_on)
        admin_change_remove(target->change, ADMIN_PROXY_RULES);
    if (r >= 0 && rules->is_forced)
        r = admin_target_put_file(target, ADMIN_PROXY_FORCED, "\n", ADMIN_ACCESS_ROOT, err);
    else
        admin_change_remove(target->change, ADMIN_PROXY_FORCED);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int read_rules(const char *path, bool is_forced, struct file *file, const char **ret_text,
                      struct err *err)
{
    int r = file_read(path, RULES_BYTES_MAX, file, err);

    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    if (strlen(file->bytes) != file->length_bytes)
        return err_set(err, EINVAL, "%s contains a NUL byte; save it as UTF-8 text", path);
    char *text = file->bytes + string_bom_bytes(file->bytes);
    if (text[strspn(text, " \t\r\n")] == '\0')
        return err_set(err, EINVAL, "%s is empty; --off removes the rules", path);
    /* nginx ends a comment only at LF, so it would skip the rules after a line that ends in CR. */
    for (char *cr = text; (cr = strchr(cr, '\r')); cr++)
        if (cr[1] != '\n')
            *cr = '\n';
    *ret_text = text;
    r = admin_nginx_test_rules(text, !is_forced, err);
    return r < 0 ? err_set(err, -r, "%s: %s", path, err->text) : 0;
}

/* `err` holds the reason. */
static int undo_rules(struct admin_call *call, const struct admin_proxy_config *config,
                      const char *rejected, struct err *err)
{
    const struct rules_change undo = {.from = rejected, .to = config->rules};
    struct err undo_err;

    fputs("Restoring the previous rules.\n", call->out);
    if (run_change(call, config, commit_rules, &undo, &undo_err) < 0) {
        fprintf(call->out, "Warning: %s\n", undo_err.text);
        return err_set(err, EIO, "%s; the previous rules could not be restored", err->text);
    }
    call->is_changed = false;
    if (wait_for_nodes(config, "rules", config->rules, &undo_err) < 0)
        fprintf(call->out, "Warning: %s\n", undo_err.text);
    return -EINVAL;
}

int admin_proxy_command_rules(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_proxy_free_config) struct admin_proxy_config config = {.state = NULL};
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const char *path = call->line->arguments[0];
    struct rules_change rules = {
        .to = "",
        .needs_all_nodes = path && !call->is_forced,
        .is_forced = path && call->is_forced,
    };
    int r = begin(call, &config, err);

    if (r == 0 && path)
        r = read_rules(path, call->is_forced, &file, &rules.to, err);
    if (r == 0 && !call->is_forced)
        r = admin_proxy_access_check_local_denials(rules.to, err);
    if (r < 0)
        return r;
    if (rules.is_forced)
        fputs("Warning: with --force, " FORCE_WARNING "\n", call->out);
    /* The former rules count too, because the removal of an `allow` takes access away. */
    const bool must_keep = !path || admin_proxy_access_may_be_controlled(rules.to) ||
                           admin_proxy_access_may_be_controlled(config.rules);
    CLEANUP(admin_check_trial_fini)
    struct admin_check_trial trial = {.call = call,
                                      .mode = must_keep ? ADMIN_CHECK_TRIAL_WARN
                                                        : ADMIN_CHECK_TRIAL_ROLL_BACK,
                                      .former_files = config.files,
                                      .files = config.files,
                                      .changes_rules = true};
    admin_check_trial_begin(&trial);
    r = run_change(call, &config, commit_rules, &rules, err);
    if (r < 0)
        return r;
    if (admin_proxy_access_may_be_controlled(rules.to))
        fprintf(call->out,
                "These rules can refuse clients, so only the nodes reach ports %u and %u.\n",
                config.info.port, config.info.issuer_port);
    if (call->is_dry_run)
        return 0;
    r = wait_for_nodes(&config, "rules", rules.to, err);
    /* That wait skips unreachable nodes. */
    if (r == 0 && rules.needs_all_nodes)
        r = check_all_reachable(config.state->settings, err);
    if (r == 0 && call->is_changed)
        r = admin_check_trial_evaluate(&trial, err);
    if (r < 0 && rules.needs_all_nodes && call->is_changed)
        return undo_rules(call, &config, rules.to, err);
    if (r < 0)
        return err_set(err, -r, "%s; the change stays in effect", err->text);
    fputs(path ? "The rules are active.\n" : "The cluster has no rules.\n", call->out);
    return 0;
}

/* The web interface. The digest "" stands for none. */

static int commit_web(struct admin_target *target, const void *argument, struct err *err)
{
    const char *digest = argument;
    char line[DIGEST_TEXT_BYTES + 1];
    int r = 0;

    snprintf(line, sizeof(line), "%s\n", digest);
    if (digest[0] != '\0')
        r = admin_target_put_file(target, ADMIN_PROXY_WEB_DIGEST, line, ADMIN_ACCESS_PUBLIC, err);
    else
        admin_change_remove(target->change, ADMIN_PROXY_WEB_DIGEST);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int store_web(const struct admin_call *call, const struct admin_proxy_config *config,
                     char ret_digest[DIGEST_TEXT_BYTES], struct err *err)
{
    CLEANUP(file_free) struct file archive = {.bytes = NULL};
    const char *dir = call->line->arguments[0];
    char index[PATH_MAX];

    if (strbuf_format_exact(index, sizeof(index), "%s/index.html", dir) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", dir);
    /* This also keeps a mistyped directory from being published. */
    if (access(index, F_OK) < 0)
        return err_set_from_errno(err, "a web interface needs %s", index);
    const int r = admin_tree_pack(dir, &archive, err);
    if (r < 0)
        return r;
    digest_compute(archive.bytes, archive.length_bytes, ret_digest);
    return call->is_dry_run ? 0 : admin_image_push(config, ret_digest, &archive, err);
}

int admin_proxy_command_web(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_proxy_free_config) struct admin_proxy_config config = {.state = NULL};
    const bool is_on = call->line->argument_count > 0;
    char digest[DIGEST_TEXT_BYTES] = "";
    int r = begin(call, &config, err);

    if (r == 0 && is_on)
        r = store_web(call, &config, digest, err);
    if (r == 0)
        r = run_change(call, &config, commit_web, digest, err);
    if (r < 0 || call->is_dry_run)
        return r;
    r = wait_for_nodes(&config, "web", digest, err);
    if (r < 0)
        return err_set(err, -r, "%s; the node keeps trying", err->text);
    fputs(is_on ? "The nodes serve the web interface.\n" : "The cluster has no web interface.\n",
          call->out);
    return 0;
}
