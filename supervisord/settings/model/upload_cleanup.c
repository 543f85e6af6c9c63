/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/upload_cleanup.h"

#include <string.h>

#include "base/macro.h"

#define MARGIN_NS (24 * NS_PER_HOUR)

static int64_t get_longest_age_ns(const struct upload_cleanup_registry *registries, size_t count,
                                  const char *bucket)
{
    int64_t age_ns = 0;

    for (size_t i = 0; i < count; i++)
        if (strcmp(registries[i].bucket, bucket) == 0)
            age_ns = registries[i].is_purged ? MAX(age_ns, registries[i].max_age_ns) : INT64_MAX;
    return age_ns;
}

static bool has_bucket(const struct upload_cleanup_plan *plan, const char *name)
{
    for (size_t i = 0; i < plan->bucket_count; i++)
        if (strcmp(plan->buckets[i].name, name) == 0)
            return true;
    return false;
}

struct upload_cleanup_plan upload_cleanup_select(const struct upload_cleanup_registry *registries,
                                                 size_t count)
{
    struct upload_cleanup_plan plan = {.bucket_count = 0};

    for (size_t i = 0; i < count && plan.bucket_count < ARRAY_SIZE(plan.buckets); i++) {
        const struct upload_cleanup_registry *registry = &registries[i];
        const int64_t age_ns = get_longest_age_ns(registries, count, registry->bucket);

        if (!registry->is_on_created_garage || age_ns > UINT16_MAX * NS_PER_HOUR ||
            has_bucket(&plan, registry->bucket))
            continue;
        struct upload_cleanup_bucket *bucket = &plan.buckets[plan.bucket_count++];
        memcpy(bucket->name, registry->bucket, sizeof(bucket->name));
        bucket->max_age_h = (uint16_t)((age_ns + NS_PER_HOUR - 1) / NS_PER_HOUR);
    }
    return plan;
}

uint32_t upload_cleanup_get_abort_age_s(const struct upload_cleanup_bucket *bucket)
{
    return (uint32_t)((bucket->max_age_h * NS_PER_HOUR + MARGIN_NS) / NS_PER_S);
}
