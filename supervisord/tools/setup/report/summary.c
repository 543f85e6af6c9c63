/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/summary.h"

#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/os/process.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/tools/admin/nodes/local_storage.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"
#include "supervisord/tools/setup/plan/edits.h"
#include "supervisord/tools/setup/report/closing.h"
#include "supervisord/tools/setup/system/http.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

/* The clients then still use the old registry, and `reghactl adopt` prints the advice. */
static bool is_adoption_unfinished(const struct setup_facts *facts)
{
    return facts->choices->adoption || setup_machine_has_state(facts->machine, CLI_STATE_ADOPTION);
}

static int print_client_instructions(const struct setup_facts *facts, struct err *err)
{
    struct admin_call call = {.is_read_only = true, .out = stdout};
    const char *user = facts->choices->login_user;
    struct admin_change *change;
    int r = admin_change_begin(&call, &change, err);

    if (r < 0)
        return r;
    setup_edits_set_names(facts->choices, change);
    puts("\nOn each client, paste:\n");
    r = admin_certificate_print_client_instructions(change, user[0] ? user : NULL, stdout, err);
    admin_change_free(change);
    return r;
}

static int print_access(const struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    char url[SETUP_HTTP_URL_BYTES];

    if (facts->settings->registry_count == 0)
        return 0;
    setup_http_format_url(&facts->registry, facts->choices->answers.virtual_address, url);
    if (run->call->json)
        json_object_object_add(run->call->json, "url", json_object_new_string(url));
    else if (!facts->machine->join && !facts->options->is_drill && !is_adoption_unfinished(facts))
        return print_client_instructions(facts, err);
    return 0;
}

static void print_pending_store(struct admin_call *call)
{
    if (call->json)
        json_object_object_add(call->json, "move_pending", json_object_new_boolean(true));
    puts("No image has moved yet. When all nodes have their storage server, repeat this command.");
}

static void warn_about_directory(const struct setup_facts *facts)
{
    if (facts->settings->node_count < 2 || facts->machine->join)
        return;
    /* The other nodes never had drop-ins for a directory on this node's disk. */
    if (!facts->directory.path &&
        admin_local_storage_is_on_own_disk(facts->machine->configured_values.directory))
        return;
    if (facts->has_stale_drop_ins && facts->has_other_files && facts->machine->is_reghad_running)
        fprintf(
            stderr,
            "\nWarning: the other nodes need the same drop-ins. Run `reghactl setup%s` on each.\n",
            facts->directory.path ? " --directory PATH" : "");
}

/* Distribution 2.8 truncates a tag's link before it writes the link. Version 3 renames a file. */
static void warn_about_tag_links(const struct setup_facts *facts)
{
    if (facts->has_other_directory && !facts->machine->join &&
        registry_binary_detect_major_version(facts->settings->registries[0].params.argv) == 2)
        fputs(
            "\nNote: with docker-registry 2.8 on a directory, a pull of a tag can fail with status "
            "500 while\nthat tag is pushed again. Distribution 3 and S3 storage are not affected.\n",
            stderr);
}

static void warn_about_name(const struct setup_facts *facts)
{
    const char *name = facts->client_url.host;
    const bool is_behind_proxy = facts->registry.is_behind_proxy && !facts->registry.has_node_proxy;
    struct address address;

    if (name[0] == '\0' || address_parse(name, &address) == 0)
        return;
    const enum name_lookup_result result = name_lookup_run(facts->settings, name);
    if (result == NAME_LOOKUP_FAILED || (result == NAME_LOOKUP_OTHER_HOST && !is_behind_proxy))
        fprintf(stderr,
                "\nWarning: %s does not resolve to %s on this node.\n"
                "Set that in DNS, or in /etc/hosts of the nodes and the clients.\n",
                name, is_behind_proxy ? "the proxy" : facts->choices->answers.virtual_address);
}

static void warn_about_upload_host(const struct setup_facts *facts)
{
    const char *name = facts->client_url.host;
    struct url uploads;

    if (facts->choices->public_name[0] != '\0' &&
        url_parse(facts->registry.external_url, &uploads) == URL_OK &&
        strcasecmp(uploads.host, name) != 0)
        fprintf(stderr,
                "\nWarning: http.host in config.yml directs uploads to %s, so pushes to %s\n"
                "can fail. Remove that key, and run `reghactl apply`.\n",
                uploads.host, name);
}

static void warn_about_realm_address(const struct setup_facts *facts)
{
    struct address address;
    struct url realm;

    if (!facts->machine->join && !facts->registry.is_behind_proxy &&
        url_parse(facts->registry.token_realm, &realm) == URL_OK &&
        address_parse(realm.host, &address) == 0)
        fprintf(stderr,
                "\nNote: clients log in at %s. crane, syft, other users of go-containerregistry\n"
                "and Distribution 3 mirrors refuse a private address, and clients behind "
                "a port forward\n"
                "cannot reach it. For those, run `reghactl setup --public-name NAME`.\n"
                "The cluster's own CA must be replaced for that.\n",
                realm.host);
}

/* The registry has one realm, so a client that pulls from the VIP must resolve its name too. */
static void warn_about_default_realm_name(const struct setup_facts *facts)
{
    const char *vip = facts->choices->answers.virtual_address;
    struct address address;
    struct url realm;

    if (facts->machine->join || facts->choices->public_name[0] != '\0' ||
        strcmp(facts->registry.token_realm, facts->machine->registry.token_realm) == 0 ||
        url_parse(facts->registry.token_realm, &realm) != URL_OK ||
        address_parse(realm.host, &address) == 0)
        return;
    fprintf(
        stderr,
        "\nWarning: setup has chosen %s for the login, so all clients must resolve that name.\n"
        "--public-name selects another name. For logins at the VIP, if the certificate has it, run\n"
        "`reghactl user enable-roles --host %.*s` when all nodes have joined.\n",
        realm.host, (int)strcspn(vip, "/"), vip);
}

void setup_summary_warn(const struct setup_facts *facts)
{
    const struct registry_config_info *registry = &facts->registry;

    /* A drill's advice would direct production's clients here. */
    if (facts->options->is_drill)
        return;
    warn_about_directory(facts);
    warn_about_tag_links(facts);
    if (!is_adoption_unfinished(facts)) {
        warn_about_name(facts);
        warn_about_upload_host(facts);
        warn_about_realm_address(facts);
        warn_about_default_realm_name(facts);
    }
    if (!facts->opens_firewall || facts->firewall.closed_count > 0)
        setup_firewall_warn(&facts->firewall, setup_prompt_get_sudo_prefix());
    if (facts->firewall.closed_zones[0] != '\0')
        fprintf(stderr,
                "\nNote: setup opens no port in these zones of firewalld:%s\n"
                "If their sources include clients or nodes, see FIREWALL in regha-install(7).\n",
                facts->firewall.closed_zones);
    if (facts->settings->registry_count > 0 && registry->auth_backend[0] == '\0' &&
        !registry->requires_client_certificate && !is_adoption_unfinished(facts))
        fprintf(
            stderr,
            "\nWarning: the registry is open: anyone who can reach it can pull, push and delete images.\n"
            "To require a login, run `reghactl setup --recommended`.\n");
}

/* Setup's own steps have reported the other requirements. */
static void warn_about_requirements(const struct setup_facts *facts)
{
    REQUIREMENTS_FOR_EACH (item, &facts->needs.list)
        if (item->package[0] != '\0' || item->kind == REQUIREMENT_PORT ||
            (item->kind == REQUIREMENT_MOUNT && item->mount == REQUIREMENT_MOUNT_BACKUP))
            (void)setup_gap_warn(item);
}

static void print_next_step(const struct setup_execution *run)
{
    const struct setup_facts *facts = run->facts;
    const bool is_draft = access(PROCESS_DRAFT_PATH, F_OK) == 0;

    if (is_adoption_unfinished(facts) && facts->options->request != SETUP_REQUEST_ADOPT)
        printf("\nNext: when all nodes have joined, `reghactl adopt` continues on %s.\n",
               facts->registry.adoption.node);
    if (is_adoption_unfinished(facts))
        return;
    if (facts->machine->join) {
        if (run->awaits_nodes)
            puts("\nNext: join the remaining nodes.");
        else
            printf("\nNext: check the nodes with `%sreghactl show cluster`.\n",
                   setup_prompt_get_sudo_prefix());
        return;
    }
    if (!facts->is_new_node && !is_draft)
        return;
    if (facts->settings->node_count == 1)
        puts(
            "\nOne machine has no failover. To grow, move the images to a storage for several nodes:\n"
            "see \"Move to another store\" in regha-install(7).");
    else if (is_draft)
        printf(
            "\nUntil all nodes have joined or a client has pushed, `%sreghactl setup` on this node\n"
            "corrects any answer and prints a new join line.\n",
            setup_prompt_get_sudo_prefix());
    if (!setup_closing_has_screen(facts))
        puts(facts->settings->node_count == 1 ? SETUP_CLOSING_NEXT_PUSH
                                              : "\n" SETUP_CLOSING_NEXT_JOIN);
}

int setup_summary_print(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    const bool has_ending = facts->step != SETUP_STEP_MOVE;
    const int r = has_ending ? print_access(run, err) : 0;

    if (r < 0)
        return r;
    if (facts->step == SETUP_STEP_MOVE &&
        facts->choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        print_pending_store(run->call);
    if (!setup_closing_has_secrets(facts->options))
        setup_password_report(&run->secrets.password, run->call);
    if (run->invitation)
        fputs(run->invitation, stdout);
    setup_summary_warn(facts);
    if (has_ending)
        warn_about_requirements(facts);
    if (has_ending && !run->call->json && !facts->options->is_drill)
        print_next_step(run);
    return 0;
}
