/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/rules.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/networks.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/adopt/source/port_filter.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int set_networks(struct setup_adopt_record *record, const char *text, struct err *err)
{
    struct allowed_networks list = {.is_set = false};
    char canonical[ALLOWED_NETWORKS_TEXT_BYTES];
    const int r = allowed_networks_parse(text, &list, err);

    if (r < 0 || strcmp(allowed_networks_format(&list, canonical), record->allow_from) == 0)
        return r;
    if (record->has_staged_networks)
        return err_set(
            err, EEXIST,
            "this adoption began with another list; edit allowed_networks in regha.conf, "
            "run `reghactl apply`, and omit this option");
    record->networks = list;
    memcpy(record->allow_from, canonical, strlen(canonical) + 1);
    return 0;
}

int setup_adopt_rules_read_option(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err)
{
    const char *text = options->adopt.allowed_networks;
    const int r = text ? set_networks(record, text, err) : 0;

    return r < 0 ? err_set(err, -r, "--allow-from: %s", err->text) : 0;
}

void setup_adopt_rules_print(const struct setup_losses *losses, enum setup_loss_kind kind,
                             const char *heading, FILE *out)
{
    if (setup_losses_has(losses, kind))
        fprintf(out, "%s\n", heading);
    for (const struct setup_loss *loss = losses->first; loss; loss = loss->next)
        if (loss->kind == kind)
            fprintf(out, "    %s\n", loss->text);
}

static bool has_new_rule(const struct setup_losses *losses, const struct setup_adopt_record *record)
{
    for (const struct setup_loss *loss = losses->first; loss; loss = loss->next)
        if (loss->kind == SETUP_LOSS_RULE && !setup_adopt_record_is_dropped(record, loss->text))
            return true;
    return false;
}

/* Rules for addresses, which allowed_networks can replace. */

static bool find_container_port(void *owner, const char *engine, struct setup_inspect *container)
{
    struct setup_port_filter_query *query = owner;

    (void)engine;
    query->container_port = setup_inspect_find_inner_port(container, query->port);
    return query->container_port == 0;
}

static struct setup_port_filter_query locate_old_port(const struct setup_adopt_rules_input *input)
{
    const struct setup_source *source = input->source;
    const struct setup_process *process = source->process;
    const bool is_published = process->engine && !process->container.uses_host_network;

    if (source->proxy_file)
        return (struct setup_port_filter_query){.port = source->port, .unit = "nginx.service"};
    if (setup_source_is_private(source) ||
        (input->port != source->own_port && port_owner_exists("", input->port))) {
        struct setup_port_filter_query query = {.port = input->port};

        setup_containers_for_each(find_container_port, &query);
        return query;
    }
    return (struct setup_port_filter_query){source->own_host, source->own_port,
                                            is_published ? source->config.info.port : 0,
                                            process->unit};
}

/* Each rule is a loss of its own, so a later rule needs another confirmation. */
static void add_filter_losses(const char *rules, struct setup_losses *losses)
{
    setup_losses_add(losses, SETUP_LOSS_RULE, "this machine's packet filter for the old port");
    for (rules += strspn(rules, " \n"); *rules != '\0'; rules += strspn(rules, " \n")) {
        const int length = (int)strcspn(rules, "\n");

        setup_losses_add(losses, SETUP_LOSS_RULE, "  %.*s", length, rules);
        rules += length;
    }
}

static int offer_networks(const struct setup_adopt_rules_input *input,
                          struct setup_adopt_record *record, struct setup_losses *losses,
                          struct err *err)
{
    const struct setup_port_filter_query query = locate_old_port(input);
    struct setup_port_filter filter;

    setup_port_filter_inspect(&query, &filter);
    if (filter.is_restricted)
        add_filter_losses(filter.rules, losses);
    if (input->source->client_host[0] != '\0')
        setup_losses_add(losses, SETUP_LOSS_RULE, "the old registry listens only on %s",
                         input->source->client_host);
    if (!has_new_rule(losses, record))
        return 0;
    printf("\nNot every address can reach port %u of this machine.\n%s", query.port, filter.rules);
    if (filter.is_in_doubt)
        puts("Adopt cannot determine all networks that these rules admit.");
    if (!setup_prompt_is_interactive(input->options) || input->options->adopt.drops_rules) {
        printf("To keep the limit on all nodes, add --allow-from %s.\n",
               filter.networks[0] != '\0' ? filter.networks : "NETWORKS");
        return 0;
    }
    const int r = setup_prompt_text("Networks that may reach the cluster (or \"all\")",
                                    filter.networks, sizeof(filter.networks), err);
    if (r < 0 || filter.networks[0] == '\0' || strcmp(filter.networks, "all") == 0)
        return r;
    losses->first = losses->last = NULL;
    return set_networks(record, filter.networks, err);
}

static const char *choose_remedy(const struct setup_adopt_rules_input *input)
{
    if (!setup_losses_has(&input->source->losses, SETUP_LOSS_RULE))
        return "--allow-from";
    return input->machine->settings ? "--keep-proxy after `reghactl reset` on each node"
                                    : "--keep-proxy";
}

int setup_adopt_rules_confirm(const struct setup_adopt_rules_input *input,
                              struct setup_adopt_record *record, struct err *err)
{
    const struct setup_source *source = input->source;
    struct setup_losses losses = {.arena = source->arena};

    if (!source->process || record->proxy.url[0] != '\0')
        return 0;
    int r = record->networks.is_set ? 0 : offer_networks(input, record, &losses, err);
    for (const struct setup_loss *loss = source->losses.first; loss; loss = loss->next)
        if (loss->kind == SETUP_LOSS_RULE)
            setup_losses_add(&losses, loss->kind, "%s", loss->text);
    if (losses.is_incomplete || source->losses.is_incomplete)
        return err_set(err, ENOMEM, "out of memory");
    if (r < 0 || !has_new_rule(&losses, record))
        return r;
    setup_adopt_rules_print(
        &losses, SETUP_LOSS_RULE,
        "\nThe cluster would lose these rules, so clients may gain or lose rights:", stdout);
    if (!input->options->adopt.drops_rules &&
        !setup_prompt_confirm_if_interactive(input->options, "Lose these rules?", false))
        return err_set(err, EPERM,
                       "keep the listed rules with %s, or give them up with --drop-rules",
                       choose_remedy(input));
    for (const struct setup_loss *loss = losses.first; loss && r == 0; loss = loss->next)
        r = setup_adopt_record_drop(record, loss->text, err);
    return r;
}

/* The list in regha.conf. */

static int stage_list(const struct allowed_networks *list, const struct admin_target *target,
                      struct err *err)
{
    const struct allowed_networks *current = &target->registry->allowed_networks;
    CLEANUP(cleanup_free_string) char *text = NULL;

    if (list->is_set == current->is_set && list->count == current->count)
        return 0;
    int r = admin_target_copy_file(target, ADMIN_REGHA_CONF, &text, err);
    if (r == 0)
        r = admin_networks_edit(&text, 0, list, err);
    return r < 0 ? r
                 : admin_target_put_file(target, ADMIN_REGHA_CONF, text, ADMIN_ACCESS_PUBLIC, err);
}

int setup_adopt_rules_stage(const struct setup_adopt_record *record,
                            const struct admin_target *target, struct err *err)
{
    struct allowed_networks list = target->registry->allowed_networks;
    int r = 0;

    list.is_set = true;
    for (size_t i = 0; i < record->networks.count && r == 0; i++)
        r = allowed_networks_add(&list, &record->networks.networks[i], err);
    return r < 0 ? r : stage_list(&list, target, err);
}

static bool has_temporary_list(const struct setup_adopt_record *record)
{
    return record->has_private_port && !record->networks.is_set;
}

static struct allowed_networks get_final_list(const struct setup_adopt_record *record,
                                              const struct admin_target *target)
{
    struct allowed_networks list = target->registry->allowed_networks;

    if (has_temporary_list(record) && list.count == 0)
        list.is_set = false;
    return list;
}

int setup_adopt_rules_stage_final(const struct setup_adopt_record *record,
                                  const struct admin_target *target, struct err *err)
{
    const struct allowed_networks list = get_final_list(record, target);

    if (record->networks.is_set && !record->has_staged_networks)
        return setup_adopt_rules_stage(record, target, err);
    return stage_list(&list, target, err);
}

int setup_adopt_rules_print_final(struct admin_target *target, const void *record, struct err *err)
{
    const struct allowed_networks list = get_final_list(record, target);
    char text[ALLOWED_NETWORKS_TEXT_BYTES];

    (void)err;
    if (list.is_set)
        printf("After the cutover, the cluster admits only the nodes%s%s (allowed_networks).\n",
               list.count > 0 ? " and " : "", allowed_networks_format(&list, text));
    else
        puts("After the cutover, the cluster admits every address.");
    return 0;
}

int setup_adopt_rules_check_final(struct admin_target *target, const void *record, struct err *err)
{
    const struct allowed_networks list = get_final_list(record, target);
    char text[ALLOWED_NETWORKS_TEXT_BYTES];

    if (!has_temporary_list(record) || !list.is_set)
        return 0;
    return err_set(
        err, EPERM,
        "allowed_networks in regha.conf would lock out all other clients; empty that list "
        "and run `reghactl apply`, or keep it with --allow-from %s",
        allowed_networks_format(&list, text));
}
