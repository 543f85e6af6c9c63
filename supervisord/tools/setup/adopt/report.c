/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/report.h"

#include <string.h>

#include "supervisord/distribution/registry_binary.h"
#include "supervisord/tools/setup/adopt/users.h"
#include "supervisord/tools/setup/config.h"

static void print_stop(const struct setup_stop *stop, FILE *out)
{
    if (stop->manual_steps[0] != '\0')
        fprintf(out, "You must first:\n%sThen adopt will:\n", stop->manual_steps);
    else
        fputs("Adopt will:\n", out);
    setup_stop_print_plan(stop, out);
    fputs("  import the last pushes, and compare all tags and digests\n"
          "  serve the clients, and accept their pushes\n",
          out);
}

static void print_address(const struct setup_plan *plan, FILE *out)
{
    const struct setup_adopt_access *access = &plan->choices->adoption->access;
    const struct setup_source *source = &plan->choices->adoption->source;
    const char *vip = plan->choices->answers.virtual_address;
    const bool uses_tls = access->certificate_path[0] != '\0';
    const char *scheme = uses_tls ? "https" : "http";
    const uint16_t port = access->port == (uses_tls ? 443 : 80) ? 0 : access->port;

    if (access->public_name[0] != '\0')
        fprintf(out, "  They keep %s://%s. After the cutover, you point that name at %s.\n", scheme,
                url_format_authority(access->public_name, port).text, vip);
    else
        fprintf(out, "  They get failover only at the new address %s://%s.\n", scheme,
                url_format_authority(vip, port).text);
    if (source->process && source->own_port != 0 && source->own_port != access->port)
        fprintf(out, "  A program that connects to the registry's own port %u must use port %u.\n",
                source->own_port, access->port);
    if (source->client_host[0] != '\0')
        fprintf(out,
                "  The old registry listens only on %s, but the nodes listen on all addresses.\n",
                source->client_host);
}

static void print_login(const struct setup_plan *plan, FILE *out)
{
    const struct setup_adopt_access *access = &plan->choices->adoption->access;

    if (access->users.has_token_server)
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
                plan->registry.issuer_port);
}

static void print_differences(const struct setup_plan *plan, FILE *out)
{
    const struct setup_adoption *adoption = plan->choices->adoption;
    const struct setup_source *source = &adoption->source;

    if (source->storage.config.major_version == 3 &&
        registry_binary_detect_major_version(plan->settings->registries[0].params.argv) == 2)
        fputs("  The old registry is Distribution 3, but the nodes run version 2.\n", out);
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

void setup_adopt_report_plan(const struct setup_plan *plan, FILE *out)
{
    if (strcmp(plan->machine->registry_path, SETUP_CONFIG_REGISTRY_PATH) != 0)
        fprintf(out,
                "  write the cluster's config.yml to %s, and leave " SETUP_CONFIG_REGISTRY_DIR
                " alone\n",
                plan->machine->registry_path);
    fputs("  join the other nodes, and import the images while the old registry serves\n"
          "\nThe cutover needs another confirmation. ",
          out);
    print_stop(&plan->choices->adoption->record.stop, out);
    fputs("\nWhat clients will notice:\n", out);
    print_address(plan, out);
    print_login(plan, out);
    print_differences(plan, out);
    print_renewal(&plan->choices->adoption->access, out);
}

void setup_adopt_report_cutover(const struct setup_adopt_record *record)
{
    fputs("\nThe cluster is ready for the cutover, during which pulls and pushes fail. ", stdout);
    print_stop(&record->stop, stdout);
}

void setup_adopt_report_way_back(const struct setup_adopt_record *record)
{
    puts(
        "The old storage is unchanged. To return to the old registry and keep all new pushes, follow\n"
        "\"Go back\" in regha-install(7).");
    if (record->stop.action_count == 0)
        return;
    puts("In that procedure, these commands start the old registry:\n");
    setup_stop_print_undo_commands(&record->stop, stdout);
}
