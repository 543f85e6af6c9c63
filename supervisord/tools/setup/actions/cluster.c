/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster - the actions that involve the backup, the running registry or the other nodes. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/net/tcp_probe.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/backup/init.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/system/http.h"
#include "supervisord/tools/setup/system/probe_image.h"
#include "supervisord/tools/setup/system/ssh/join.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define REGISTRY_TIMEOUT_NS (30 * NS_PER_S)
#define PEER_TIMEOUT_NS     (15 * NS_PER_S)

/* The backup. */

static void describe_backup(const struct setup_facts *facts)
{
    printf("  initialize the backup in %s\n", facts->choices->backup_location);
}

static int run_init(struct admin_call *call, const char *location, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call, .err = err, .from = location};

    if (!call->out || !call->json)
        return err_set_from_errno(err, "cannot prepare the command");
    const int r = admin_backup_task_load(&task);
    return r < 0 ? r : admin_backup_init_run(&task);
}

/* A draft writes its first snapshot as soon as it serves, with a key that the correction replaces. */
static bool is_backup_of_replaced_draft(const struct setup_choices *choices)
{
    CLEANUP(cleanup_free_string) char *location = realpath(choices->backup_location, NULL);

    return location && strcmp(location, choices->former_backup_location) == 0;
}

/* No node may store the key, so only printing it at once protects it from an interruption. */
static void show_recovery_key(struct setup_execution *run, const char *key)
{
    printf("\nKeep the backup's recovery key outside the cluster. %s:\n\n  %s\n\n"
           "If it is lost, `reghactl backup init --force LOCATION` creates a new one.\n",
           setup_prompt_is_interactive(run->facts->options) ? "No later command shows it"
                                                            : "It is not shown again",
           key);
    strbuf_format_message(run->secrets.recovery_key, sizeof(run->secrets.recovery_key), "%s", key);
}

/* Only warns of a failure, because the cluster also works without a backup. */
static int init_backup(struct setup_execution *run, struct err *err)
{
    const struct setup_choices *choices = run->facts->choices;
    struct admin_call quiet_call = {.is_forced = is_backup_of_replaced_draft(choices),
                                    .out = fopen("/dev/null", "we"),
                                    .json = json_object_new_object()};
    struct json_object *key;

    if (run_init(&quiet_call, choices->backup_location, err) < 0)
        fprintf(stderr,
                "\nWarning: the cluster has no backup: %s\n"
                "When all nodes have joined, run `reghactl backup init LOCATION`.\n",
                err->text);
    else if (json_object_object_get_ex(quiet_call.json, "recovery_key", &key))
        show_recovery_key(run, json_object_get_string(key));
    else
        puts("\nThe backup keeps the recovery key of the interrupted setup.\n"
             "If you lack it, `reghactl backup init --force LOCATION` creates a new one.");
    json_object_put(quiet_call.json);
    if (quiet_call.out)
        fclose(quiet_call.out);
    return 0;
}

/* The registry. */

/* After the correction of a draft, a node of the old draft can answer at the VIP. */
static bool is_registry_up(const struct setup_facts *facts, const char *url)
{
    char local_url[SETUP_HTTP_URL_BYTES];

    if (facts->choices->is_correction && !setup_http_is_registry_responding(setup_http_format_url(
                                             &facts->registry, "127.0.0.1", local_url)))
        return false;
    return setup_http_is_registry_responding(url);
}

static int await_registry(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    const struct monotime deadline = monotime_add(monotime_now(), REGISTRY_TIMEOUT_NS);
    char url[SETUP_HTTP_URL_BYTES];

    (void)err;
    run->should_serve = !run->awaits_nodes;
    if (!run->should_serve)
        return 0;
    setup_http_format_url(&facts->registry, facts->choices->answers.virtual_address, url);
    while (!is_registry_up(facts, url)) {
        if (monotime_is_deadline_reached(deadline, monotime_now())) {
            printf("\nThe registry does not respond at %s yet; see `reghactl show health`.\n", url);
            return 0;
        }
        admin_daemon_pause();
    }
    printf("\nThe registry answers at %s.\n", url);
    run->is_responding = true;
    return 0;
}

static void describe_probe_image(const struct setup_facts *facts)
{
    if (!facts->registry.readonly)
        puts(
            "  push the empty probe image regha/any:latest, if the registry responds and lacks it");
}

static int push_probe_image(struct setup_execution *run, struct err *err)
{
    (void)err;
    if (run->is_responding)
        setup_probe_image_push(run->facts->settings, &run->facts->registry);
    return 0;
}

/* A join. */

/* Heartbeats use UDP, which a firewall may pass as replies, so TCP is tested too. */
static bool reaches_another_node(const struct settings *settings)
{
    struct err ignored_err;

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        if ((int)i != settings->self_index &&
            admin_daemon_command(settings, NULL, &ignored_err, "wait 0s heard %s", node->name) ==
                0 &&
            tcp_probe_connect(&node->address, (uint16_t)settings->cluster.port) ==
                TCP_PROBE_CONNECTED)
            return true;
    }
    return false;
}

static int await_peer(struct setup_execution *run, struct err *err)
{
    const struct settings *settings = run->facts->settings;
    const struct monotime deadline = monotime_add(monotime_now(), PEER_TIMEOUT_NS);

    while (settings->node_count > 1 && !reaches_another_node(settings)) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(
                err, ETIMEDOUT,
                "this node is set up but reaches no other node on port %d, so several nodes "
                "might hold the virtual IP. Check each node's firewall: `reghactl setup "
                "--open-firewall` opens ufw and firewalld, and `reghad -t` lists the ports",
                settings->cluster.port);
        admin_daemon_pause();
    }
    return 0;
}

static bool removes_join_file(const struct setup_options *options)
{
    return strcmp(options->join_source, "-") != 0 && !options->keeps_join_file;
}

static void describe_end_of_join(const struct setup_facts *facts)
{
    if (facts->machine->join->token_server.family != 0)
        puts("  revoke the join token for this node");
    if (removes_join_file(facts->options))
        printf("  remove the file %s, because it contains secrets\n", facts->options->join_source);
}

static int end_join(struct setup_execution *run, struct err *err)
{
    const struct setup_options *options = run->facts->options;

    (void)err;
    admin_join_finish(run->facts->machine->join, run->call->out);
    if (removes_join_file(options) && unlink(options->join_source) == 0)
        printf("Removed %s, because it contains secrets.\n", options->join_source);
    return 0;
}

/* The other nodes. */

static void describe_proxy_offer(const struct setup_facts *facts)
{
    if (setup_ssh_join_can_prepare_nodes(facts->options, facts->settings))
        puts("  offer to prepare the other nodes for nginx, over ssh");
}

static int prepare_proxies(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;

    (void)err;
    if (!setup_ssh_join_prepare_nodes(facts->options, facts->settings, facts->opens_firewall))
        puts("Each other node must have run: reghactl setup --prepare --node-proxy");
    return 0;
}

static bool may_prepare_nodes(const struct setup_facts *facts)
{
    return setup_ssh_join_can_prepare_nodes(facts->options, facts->settings) &&
           access(PROCESS_DRAFT_PATH, F_OK) < 0;
}

static void describe_node_offer(const struct setup_facts *facts)
{
    if (may_prepare_nodes(facts))
        puts("  offer to prepare the other nodes over ssh, if they may lack a requirement");
}

static int prepare_nodes(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    CLEANUP(cleanup_free_string) char *health = NULL;

    if (!may_prepare_nodes(facts))
        return 0;
    /* The other nodes probably lack what this node has lacked. */
    if (facts->needs.package_count + facts->needs.unit_count > 0 || facts->opens_firewall ||
        admin_daemon_command(facts->settings, &health, err, "show health") < 0 ||
        strstr(health, "[requirement-unmet]"))
        (void)setup_ssh_join_prepare_nodes(facts->options, facts->settings, facts->opens_firewall);
    return 0;
}

/* Nodes that run regha must still join if this command has only just shared the configuration. */
static bool have_all_nodes_joined(const struct setup_execution *run)
{
    const struct settings *settings = run->facts->settings;

    if (!run->facts->is_shared || run->awaits_nodes)
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if ((int)i != settings->self_index &&
            !admin_daemon_is_true(settings, "bundle admin shared %s", settings->nodes[i].name))
            return false;
    return true;
}

static void describe_invitation(const struct setup_facts *)
{
    printf("  issue a join token for the other nodes, valid for %d minutes\n",
           ADMIN_INVITE_LIFETIME_MINUTES);
}

static int invite_nodes(struct setup_execution *run, struct err *err)
{
    struct admin_call call = *run->call;
    size_t text_bytes;

    call.out = open_memstream(&run->invitation, &text_bytes);
    if (!call.out)
        return err_set(err, ENOMEM, "out of memory");
    if (call.json && access(PROCESS_DRAFT_PATH, F_OK) == 0)
        json_object_object_add(call.json, "draft", json_object_new_boolean(true));
    /* Scripts expect a token from every run, so a finished cluster only omits the ssh offer. */
    run->have_nodes_joined = have_all_nodes_joined(run);
    if (run->have_nodes_joined) {
        fputs("\nAll nodes have joined. Only a node that you reset needs the join line.\n",
              call.out);
        call.invite = NULL;
    }
    const int r = admin_invite_nodes(&call, NULL, err);
    return fclose(call.out) == 0 ? r : err_set(err, ENOMEM, "out of memory");
}

const struct setup_action_type setup_actions_for_cluster[SETUP_ACTION_COUNT] = {
    [SETUP_ACTION_INIT_BACKUP] = {"init-backup", .describe = describe_backup,
                                  .execute = init_backup},
    [SETUP_ACTION_AWAIT_REGISTRY] = {"await-registry", .changes_nothing = true,
                                     .execute = await_registry},
    [SETUP_ACTION_PUSH_PROBE_IMAGE] = {"push-probe-image", .describe = describe_probe_image,
                                       .execute = push_probe_image},
    [SETUP_ACTION_AWAIT_PEER] = {"await-peer", .changes_nothing = true, .execute = await_peer},
    [SETUP_ACTION_END_JOIN] = {"end-join", .describe = describe_end_of_join, .execute = end_join},
    [SETUP_ACTION_PREPARE_PROXIES] = {"prepare-proxies", .describe = describe_proxy_offer,
                                      .execute = prepare_proxies},
    [SETUP_ACTION_PREPARE_NODES] = {"prepare-nodes", .describe = describe_node_offer,
                                    .execute = prepare_nodes},
    [SETUP_ACTION_INVITE_NODES] = {"invite-nodes", .describe = describe_invitation,
                                   .execute = invite_nodes},
};
