/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/rules.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/networks.h"
#include "supervisord/tools/setup/prompt.h"
#include "supervisord/tools/setup/source/port_filter.h"

int setup_adopt_rules_read_option(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err)
{
    const char *text = options->adopt.allowed_networks;
    const int r = text ? allowed_networks_parse(text, &record->networks, err) : 0;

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

static struct setup_port_filter_query locate_old_port(const struct setup_adopt_rules_input *input)
{
    const struct setup_source *source = input->source;
    const struct setup_process *process = source->process;
    const bool is_published = process->engine && !process->container.uses_host_network;

    if (source->proxy_file)
        return (struct setup_port_filter_query){.port = source->port, .unit = "nginx.service"};
    /* A proxy beside the registry's container usually has the same port inside and outside. */
    if (setup_source_is_private(source) ||
        (input->port != source->own_port && port_owner_exists("", input->port)))
        return (struct setup_port_filter_query){
            .port = input->port, .container_port = source->neighbors[0] != '\0' ? input->port : 0};
    return (struct setup_port_filter_query){source->own_host, source->own_port,
                                            is_published ? source->config.info.port : 0,
                                            process->unit};
}

/* Such as the address of a VPN. nginx's `listen` may also have a port. */
static bool listens_on_other_address(const struct setup_adopt_rules_input *input)
{
    const char *host = input->source->client_host, *own = input->machine->local_address;

    return host[0] != '\0' && !(string_has_prefix(host, own) && strchr(":", host[strlen(own)]));
}

static int offer_networks(const struct setup_adopt_rules_input *input,
                          struct setup_adopt_record *record, struct setup_losses *losses,
                          struct err *err)
{
    const struct setup_port_filter_query query = locate_old_port(input);
    struct setup_port_filter filter;

    setup_port_filter_inspect(&query, &filter);
    if (filter.is_restricted)
        setup_losses_add(losses, SETUP_LOSS_RULE, "this machine's packet filter for the old port");
    if (listens_on_other_address(input))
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
    return allowed_networks_parse(filter.networks, &record->networks, err);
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
        return err_set(
            err, EPERM, "keep the listed rules with %s, or give them up with --drop-rules",
            setup_losses_has(&source->losses, SETUP_LOSS_RULE) ? "--keep-proxy" : "--allow-from");
    for (const struct setup_loss *loss = losses.first; loss && r == 0; loss = loss->next)
        r = setup_adopt_record_drop(record, loss->text, err);
    return r;
}

/* Networks that the operator has added to regha.conf since the first run stay. */
int setup_adopt_rules_stage(const struct setup_adopt_record *record, bool is_final,
                            const struct admin_target *target, struct err *err)
{
    const struct allowed_networks *current = &target->registry->allowed_networks;
    struct allowed_networks list = *current;
    CLEANUP(cleanup_free_string) char *text = NULL;
    int r = 0;

    if (!record->has_private_port && !record->networks.is_set)
        return 0;
    for (size_t i = 0; i < record->networks.count && r == 0; i++)
        r = allowed_networks_add(&list, &record->networks.networks[i], err);
    list.is_set = !is_final || record->networks.is_set || list.count > 0;
    if (r < 0 || (list.is_set == current->is_set && list.count == current->count))
        return r;
    r = admin_target_copy_file(target, ADMIN_REGHA_CONF, &text, err);
    if (r == 0)
        r = admin_networks_edit(&text, 0, &list, err);
    return r < 0 ? r
                 : admin_target_put_file(target, ADMIN_REGHA_CONF, text, ADMIN_ACCESS_PUBLIC, err);
}
