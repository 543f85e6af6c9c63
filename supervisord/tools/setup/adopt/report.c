/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/report.h"

#include <string.h>

#include "base/cleanup.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/setup/adopt/compose/services.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/adopt/users.h"
#include "supervisord/tools/setup/model/config.h"

static void print_backend(const struct setup_adopt_record *record, FILE *out)
{
    const char *scheme = record->proxy.has_tls_backend ? "https" : "http";

    if (record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        fprintf(
            out,
            "Leave the proxy as it is: it will reach the VIP through the relay, also after `compose down`.\n"
            "Only if the proxy's address stays in the allowed networks can you instead\n"
            "  change the proxy's backend to %s://%s\n",
            scheme, record->target.text);
    else
        fprintf(
            out,
            "Before it stops anything, adopt will wait for you to\n"
            "  change the proxy's backend to %s://%s\n"
            "Check first that the proxy's host can reach that URL.\n"
            "From that change until the last import, pushes fail, and pulls can miss the newest tags.\n",
            scheme, record->target.text);
    if (record->proxy.is_local && record->networks.count > 0)
        fputs(
            "A container with that backend needs a fixed subnet, because a new subnet is not admitted.\n",
            out);
}

static void print_stop(const struct setup_adopt_record *record, FILE *out)
{
    const struct setup_stop *stop = &record->stop;

    if (stop->manual_steps[0] != '\0')
        fprintf(out, "You must first:\n%sThen adopt will:\n", stop->manual_steps);
    else
        fputs("Adopt will:\n", out);
    setup_compose_services_print_plan(&record->compose, record->target.text, out);
    setup_stop_print_plan(stop, out);
    fputs("  import the last pushes, and compare all tags and digests\n", out);
    if (record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        fputs("  reload the proxy, if that is an nginx in a container\n", out);
    if (record->proxy.url[0] != '\0')
        fprintf(out, "  check that %s reaches the cluster, or else start the old registry again\n",
                record->proxy.url);
    fputs("  serve the clients, and accept their pushes\n", out);
    if (record->proxy.url[0] != '\0')
        print_backend(record, out);
    setup_compose_services_print_volume(&record->compose, out);
}

static void print_kept_proxy(const struct setup_adoption *adoption, FILE *out)
{
    const struct setup_adopt_record *record = &adoption->record;
    const uint16_t old_port = adoption->source.own_port;

    fprintf(out,
            "  They keep %s, with the proxy's TLS, logins, rules and other sites.\n"
            "  The proxy has no failover: while it or its machine is down, so is the registry.\n"
            "  The traffic between the proxy and the nodes is %s.\n",
            record->proxy.url,
            record->proxy.has_tls_backend ? "encrypted" : "not encrypted, including any passwords");
    if (old_port != 0 && record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        fprintf(out, "  The registry's own port %u stays as open as it is, through the relay.\n",
                old_port);
    else if (old_port != 0)
        fprintf(out,
                "  A program that connects to the registry's own port %u must use the proxy.\n",
                old_port);
}

static void print_networks(const struct setup_adopt_record *record, FILE *out)
{
    char text[ALLOWED_NETWORKS_TEXT_BYTES];

    if (record->networks.is_set)
        fprintf(out, "  Only the nodes%s%s can connect to the cluster (allowed_networks).\n",
                record->networks.count > 0 ? " and " : "",
                allowed_networks_format(&record->networks, text));
    else if (record->has_private_port)
        fputs("  Until the cutover, only the nodes can connect to the cluster.\n", out);
}

static void print_neighbors(const struct setup_adoption *adoption, FILE *out)
{
    const struct setup_source *source = &adoption->source;
    const struct setup_adopt_access *access = &adoption->access;
    const bool has_same_protocol =
        source->config.info.uses_tls == (access->certificate_path[0] != '\0') &&
        !(source->config.info.is_open && access->users.list.count > 0);

    if (source->neighbors[0] == '\0')
        return;
    fprintf(out, "  These containers share a network with the old registry: %s.\n",
            source->neighbors);
    if (adoption->record.compose.relay == SETUP_COMPOSE_RELAY_NONE)
        fputs(
            "  One that uses its name, such as a web interface, stops working or starting until you give it\n"
            "  the clients' URL; see \"Compose\" in regha-adopt(7).\n",
            out);
    else if (has_same_protocol)
        fputs("  They keep its name and port, through the relay.\n", out);
    else
        fputs("  They keep its name and port, but must then use the clients' TLS and login.\n",
              out);
}

static void print_other_names(const struct setup_adoption *adoption, FILE *out)
{
    for (const char *const *name = adoption->source.site_names; name && *name; name++)
        if (strchr(*name, '.') && strcasecmp(*name, adoption->access.public_name) != 0)
            fprintf(out, "  nginx also serves the name %s; point it at the VIP too.\n", *name);
}

static void print_address(const struct setup_facts *facts, FILE *out)
{
    const struct setup_adopt_access *access = &facts->choices->adoption->access;
    const struct setup_source *source = &facts->choices->adoption->source;
    const char *vip = facts->choices->answers.virtual_address;
    const bool uses_tls = access->certificate_path[0] != '\0';
    const char *scheme = uses_tls ? "https" : "http";
    const uint16_t port = access->port == (uses_tls ? 443 : 80) ? 0 : access->port;

    if (access->foreign_address[0] != '\0')
        fprintf(
            out,
            "  They reach the registry through %s. After the cutover, you point that proxy or NAT at %s://%s.\n",
            access->foreign_address, scheme, url_format_authority(vip, port).text);
    else if (access->public_name[0] != '\0')
        fprintf(out, "  They keep %s://%s. After the cutover, you point that name at %s.\n", scheme,
                url_format_authority(access->public_name, port).text, vip);
    else
        fprintf(out, "  They get failover only at the new address %s://%s.\n", scheme,
                url_format_authority(vip, port).text);
    print_other_names(facts->choices->adoption, out);
    if (source->process && source->own_port != 0 && source->own_port != access->port)
        fprintf(out, "  A program that connects to the registry's own port %u must use port %u.\n",
                source->own_port, access->port);
    if (source->client_host[0] != '\0')
        fprintf(out,
                "  The old registry listens only on %s, but the nodes listen on all addresses.\n",
                source->client_host);
}

static void print_login(const struct setup_facts *facts, FILE *out)
{
    const struct setup_adopt_access *access = &facts->choices->adoption->access;

    if (facts->choices->adoption->record.proxy.url[0] != '\0' && !access->users.has_token_server &&
        access->users.list.count == 0)
        fputs("  The cluster has no login of its own.\n", out);
    else if (access->users.has_token_server)
        fputs("  They log in at the same token server.\n", out);
    else if (access->users.list.count == 0)
        fputs("  They need no login: anyone who reaches a node or the VIP can pull and push.\n",
              out);
    else
        fprintf(out, "  %zu of the %zu users in %s keep their passwords.\n",
                setup_adopt_users_count_kept(&access->users.list), access->users.list.count,
                access->users.path);
    if (access->uses_node_proxy)
        fputs("  From the cutover on, they log in on port 443, through an nginx on every node.\n",
              out);
    else if (access->users.uses_roles)
        fprintf(out, "  They must also reach TCP port %u, where they log in.\n",
                facts->registry.issuer_port);
}

static void print_differences(const struct setup_facts *facts, FILE *out)
{
    const struct setup_adoption *adoption = facts->choices->adoption;
    const struct setup_source *source = &adoption->source;
    const int version =
        registry_binary_detect_major_version(facts->settings->registries[0].params.argv);

    if (source->storage.config.major_version == 3 && version == 2)
        fputs("  The old registry is Distribution 3, but the nodes run version 2.\n", out);
    if (source->storage.config.major_version != 3 && version == 3)
        fputs("  " ADMIN_REGISTRY_PROGRAM_BUILD_CACHE_HINT "\n", out);
    if (adoption->record.stays_readonly)
        fputs(
            "  The cluster stays read-only, as the old registry is (storage.maintenance.readonly).\n",
            out);
    for (size_t i = 0; i < source->config.info.endpoint_count; i++)
        if (source->config.info.endpoints[i].kind == REGISTRY_ENDPOINT_NOTIFICATION)
            fprintf(out, "  Every node sends notifications to %s, and must be able to reach it.\n",
                    source->config.info.endpoints[i].host);
    if (adoption->access.uses_node_proxy)
        fputs(
            "  The old proxy's access log ends. To keep one, see \"Add nginx rules\" in regha-install(7).\n",
            out);
    else
        fputs("  Requests are logged only if log.accesslog in the cluster's config.yml is on.\n",
              out);
    fputs("  During the cutover, pulls and pushes fail.\n", out);
}

static void print_renewal(const struct setup_adopt_access *access, FILE *out)
{
    if (access->certificate_path[0] == '\0')
        return;
    if (!access->uses_certbot) {
        fputs("\nThe cluster uses a copy of the certificate. After each renewal, run\n"
              "`reghactl certificate install`.\n",
              out);
        return;
    }
    fputs("\nThe cluster will renew the certificate with certbot.\n", out);
    admin_certbot_print_requirements(&access->certbot, out);
    for (size_t i = 0; i < access->certificate_names.count; i++)
        if (!admin_ca_has_name(&access->certbot.names, access->certificate_names.names[i]))
            fprintf(
                out,
                "The renewal omits %s, which may belong to another site. If the registry's clients\n"
                "use that name, add it to the domains in %s, and run `reghactl apply`.\n",
                access->certificate_names.names[i], ADMIN_CERTBOT_DIR);
    fputs("After you have changed DNS, run `reghactl certificate renew --rehearse`.\n", out);
}

void setup_adopt_report_plan(const struct setup_facts *facts, FILE *out)
{
    const struct setup_adoption *adoption = facts->choices->adoption;

    if (strcmp(facts->machine->registry_path, SETUP_CONFIG_REGISTRY_PATH) != 0)
        fprintf(out,
                "  write the cluster's config.yml to %s, and leave " SETUP_CONFIG_REGISTRY_DIR
                " alone\n",
                facts->machine->registry_path);
    fputs("  join the other nodes, and import the images while the old registry serves\n"
          "\nThe cutover needs another confirmation. ",
          out);
    print_stop(&adoption->record, out);
    fputs("\nWhat clients will notice:\n", out);
    if (adoption->record.proxy.url[0] != '\0')
        print_kept_proxy(adoption, out);
    else
        print_address(facts, out);
    print_networks(&adoption->record, out);
    if (!adoption->source.process && !adoption->record.networks.is_set)
        fputs(
            "  The rules of the old machine's firewall and proxy end; see --allow-from and --keep-proxy.\n",
            out);
    print_neighbors(adoption, out);
    setup_adopt_rules_print(&adoption->source.losses, SETUP_LOSS_RULE, "  These rules end:", out);
    setup_adopt_rules_print(&adoption->source.losses, SETUP_LOSS_FEATURE,
                            "  These parts of the proxy end:", out);
    print_login(facts, out);
    print_differences(facts, out);
    print_renewal(&facts->choices->adoption->access, out);
}

void setup_adopt_report_cutover(const struct setup_adopt_record *record)
{
    fputs("\nThe cluster is ready for the cutover, during which pulls and pushes fail. ", stdout);
    print_stop(record, stdout);
}

void setup_adopt_report_way_back(const struct setup_adopt_record *record)
{
    puts(
        "The old storage is unchanged. To return to the old registry and keep all new pushes, follow\n"
        "\"Go back\" in regha-adopt(7).");
    if (record->stop.manual_steps[0] != '\0')
        printf("You must then undo your own steps:\n%s", record->stop.manual_steps);
    if (strstr(record->stop.manual_steps, "Compose"))
        puts(
            "After `compose down`, run `compose up -d` instead of the commands for the container.");
    if (record->proxy.url[0] != '\0')
        puts("If you have changed the proxy's backend, you must then change it back.");
    if (record->stop.action_count == 0 && record->compose.project[0] == '\0')
        return;
    setup_compose_services_print_volume(&record->compose, stdout);
    puts("In that procedure, these commands start the old registry:\n");
    setup_compose_services_print_undo_commands(&record->compose, stdout);
    setup_stop_print_undo_commands(&record->stop, stdout);
}

void setup_adopt_report_reset(void)
{
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    struct err ignored_err;

    if (setup_adopt_record_load(&record, &ignored_err) < 0)
        return;
    if (record.phase >= SETUP_ADOPT_PHASE_OPENING) {
        printf("\nReset does not bring back %s, and adopt cannot print the following again.\n",
               record.description);
        if (record.compose.relay != SETUP_COMPOSE_RELAY_NONE)
            printf("The Compose project keeps its relay to %s.\n", record.target.text);
        setup_adopt_report_way_back(&record);
    } else if (record.proxy.url[0] != '\0') {
        printf("\nIf the proxy's backend is %s, change it back first, or pulls and pushes fail.\n",
               record.target.text);
    }
}
