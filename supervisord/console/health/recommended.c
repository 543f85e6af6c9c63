/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/recommended.h"

/* The collector itself recognizes a store of the kind "auto". */
static bool may_have_lagging_listings(const struct settings_registry *registry)
{
    return registry->store.kind != STORE_KIND_AUTO && !registry->gc.has_consistent_listing &&
           store_kind_get(registry->store.kind)->listing != STORE_LISTING_CONSISTENT;
}

static void check_schedules(const struct health_report *report,
                            const struct settings_registry *registry)
{
    if (registry->gc.interval_ns == 0 && !registry->is_gc_interval_set)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_GC_UNSCHEDULED,
            "registry \"%s\" has no scheduled garbage collection, so deleted images keep their space%s",
            registry->params.name,
            may_have_lagging_listings(registry)
                ? "; on this store, first see gc.consistent_listing in regha.conf(5)"
                : "");
    if (!registry->is_backup_interval_set && registry->backup.location[0] == '\0')
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_BACKUP_MISSING,
                                "registry \"%s\" has no backup", registry->params.name);
}

static void check_public_name(const struct health_report *report,
                              const struct settings_registry *registry)
{
    if (registry->issuer_port != 0 && !registry->is_behind_proxy &&
        registry->public_name[0] == '\0')
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_NAME_MISSING,
            "registry \"%s\" has no DNS name, and crane and syft do not log in at a private address",
            registry->params.name);
}

static void check_version(const struct health_report *report,
                          const struct settings_registry *registry)
{
    if (registry->major_version == 2)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_REGISTRY_UNMAINTAINED,
            "registry \"%s\" uses Distribution 2, which no longer gets security updates",
            registry->params.name);
}

static void check_redirects(const struct health_report *report,
                            const struct world_registry *registry)
{
    if (registry->bundle.requests_plain_redirects)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_REDIRECT_UNENCRYPTED,
            "registry \"%s\" redirects downloads from HTTPS to plain HTTP, which containerd refuses",
            registry->settings.params.name);
}

void health_recommended_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct settings_registry *registry = &report->world->registries[i]->settings;

        health_report_set_current_object(report, "registry", registry->params.name);
        check_version(report, registry);
        check_redirects(report, report->world->registries[i]);
        if (!registry->is_pull_through_cache)
            check_schedules(report, registry);
        check_public_name(report, registry);
    }
}
