/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The metrics of the stores' disks on this node. */
#include "supervisord/console/fields/fields.h"

static void visit_disks(struct field_iterator *iterator)
{
    const struct world *world = iterator->ctx.world;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_space *space = &world->registries[i]->space;

        for (size_t j = 0; j < space->disk_count; j++)
            if (space->disks[j].usage.bytes.total > 0 && space->disks[j].error[0] == '\0')
                field_visit_object(iterator, &space->disks[j], i);
    }
}

static void add_disk_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    metric_add_label(labels, "registry", ctx->world->registries[ctx->index]->settings.params.name);
    metric_add_label(labels, "path", ((const struct world_disk *)ctx->object)->path);
}

static const struct field disk_fields[] = {
    {FIELD_FROM_MEMBER(NUMBER, world_disk, usage.bytes.free),
     FIELD_GAUGE_METRIC("regha_store_free_bytes"),
     .help = "Free space on the file system of one of the store's directories."},
    {FIELD_FROM_MEMBER(NUMBER, world_disk, usage.bytes.total),
     FIELD_GAUGE_METRIC("regha_store_size_bytes"),
     .help = "Used plus free space on that file system."},
    {FIELD_FROM_MEMBER(NUMBER, world_disk, usage.inodes.free),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world_disk, usage.inodes.total),
     FIELD_GAUGE_METRIC("regha_store_free_inodes"),
     .help = "Free inodes on that file system, if it has a limit."},
    {.help = NULL},
};

const struct field_table disk_field_table = {
    .title = "Disks of the storage",
    .fields = disk_fields,
    .for_each_object = visit_disks,
    .add_labels = add_disk_labels,
    .label_names = "registry, path",
};
