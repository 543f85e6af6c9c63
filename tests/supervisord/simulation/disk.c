/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/disk.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "tests/supervisord/simulation/scheduler.h"

static struct sim_inode *new_inode(mode_t mode)
{
    struct sim_inode *inode = calloc(1, sizeof(*inode));

    assert(inode);
    inode->mode = mode;
    sim_disk_append(inode, "", 0);
    return inode;
}

void sim_disk_append(struct sim_inode *inode, const void *bytes, size_t length)
{
    char *grown = realloc(inode->bytes, inode->length + length + 1);

    assert(grown);
    memcpy(grown + inode->length, bytes, length);
    inode->bytes = grown;
    inode->length += length;
    inode->bytes[inode->length] = '\0';
}

/* Names. */

static struct sim_inode *find_child(const struct sim_tree *tree, struct sim_inode *dir,
                                    const char *name, size_t length)
{
    if (length <= 2 && strncmp(name, "..", length) == 0)
        return length == 2 ? dir->parent : dir;
    for (const struct sim_entry *entry = tree->entries; entry < tree->entries + tree->count;
         entry++)
        if (entry->dir == dir && entry->name[0] == name[0] &&
            strncmp(entry->name, name, length) == 0 && entry->name[length] == '\0')
            return entry->inode;
    return NULL;
}

struct sim_entry sim_disk_resolve(const struct sim_tree *tree, struct sim_inode *start,
                                  const char *path)
{
    struct sim_entry place = {.dir = path[0] == '/' ? tree->root : start, .name = path};

    while (place.dir) {
        const size_t length = (size_t)(strchrnul(place.name, '/') - place.name);
        struct sim_inode *child = find_child(tree, place.dir, place.name, length);

        if (place.name[length] == '\0') {
            place.inode = child;
            break;
        }
        place.dir = child && S_ISDIR(child->mode) ? child : NULL;
        place.name += length + 1;
    }
    return place;
}

void sim_disk_unlink(struct sim_disk *disk, const struct sim_entry *place)
{
    struct sim_tree *tree = &disk->live;

    for (struct sim_entry *entry = tree->entries; entry < tree->entries + tree->count; entry++)
        if (entry->dir == place->dir && strcmp(entry->name, place->name) == 0) {
            *entry = tree->entries[--tree->count];
            return;
        }
}

void sim_disk_link(struct sim_disk *disk, const struct sim_entry *place, struct sim_inode *inode)
{
    if (place->inode)
        sim_disk_unlink(disk, place);
    assert(place->dir && disk->live.count < SIM_DISK_ENTRIES_MAX);
    disk->live.entries[disk->live.count++] =
        (struct sim_entry){place->dir, inode, strdup(place->name)};
    inode->parent = place->dir;
    inode->is_in_memory = place->dir->is_in_memory;
}

struct sim_inode *sim_disk_create(struct sim_disk *disk, const struct sim_entry *place, mode_t mode)
{
    struct sim_inode *inode = new_inode(mode);

    sim_disk_link(disk, place, inode);
    return inode;
}

static struct sim_inode *create_path(struct sim_disk *disk, const char *path, mode_t mode)
{
    const struct sim_entry place = sim_disk_resolve(&disk->live, NULL, path);

    return sim_disk_create(disk, &place, mode);
}

const struct sim_inode *sim_disk_find(const struct sim_tree *tree, const char *path)
{
    return sim_disk_resolve(tree, NULL, path).inode;
}

const char *sim_disk_read(const struct sim_disk *disk, const char *path)
{
    const struct sim_inode *inode = sim_disk_find(&disk->live, path);

    return inode ? inode->bytes : "";
}

void sim_disk_write(struct sim_disk *disk, const char *path, const char *text, mode_t mode)
{
    struct sim_inode *inode = create_path(disk, path, S_IFREG | mode);

    sim_disk_append(inode, text, strlen(text));
    inode->synced_length = inode->length;
    if (!inode->is_in_memory)
        sim_disk_commit(disk);
}

/* Durability. */

bool sim_disk_is_synced(const struct sim_inode *inode)
{
    return inode && inode->synced_length == inode->length;
}

static void copy_tree(struct sim_tree *to, const struct sim_tree *from)
{
    to->root = from->root;
    to->count = from->count;
    memcpy(to->entries, from->entries, from->count * sizeof(from->entries[0]));
}

void sim_disk_commit(struct sim_disk *disk)
{
    copy_tree(&disk->durable, &disk->live);
    disk->commit_count++;
}

static void mount_run(struct sim_disk *disk)
{
    struct sim_tree *tree = &disk->live;

    for (size_t i = tree->count; i-- > 0;)
        if (tree->entries[i].inode->is_in_memory)
            tree->entries[i] = tree->entries[--tree->count];
    create_path(disk, "/run", S_IFDIR | 0755)->is_in_memory = true;
    create_path(disk, PROCESS_RUNTIME_DIR, S_IFDIR | 0755);
    create_path(disk, PROCESS_RUNTIME_DIR "/reghad", S_IFDIR | 0755);
    sim_disk_commit(disk);
}

void sim_disk_lose_power(struct sim_disk *disk)
{
    if (sim_one_in(2))
        copy_tree(&disk->live, &disk->durable);
    for (size_t i = 0; i < disk->live.count; i++) {
        struct sim_inode *inode = disk->live.entries[i].inode;

        if (inode->length > inode->synced_length && sim_one_in(2))
            inode->length = inode->synced_length;
        inode->synced_length = inode->length;
        inode->bytes[inode->length] = '\0';
    }
    mount_run(disk);
}

void sim_disk_wipe(struct sim_disk *disk)
{
    static const char *const dirs[] = {
        "/etc", "/etc/regha", "/etc/docker",    "/etc/docker/registry",
        "/var", "/var/lib",   PROCESS_STATE_DIR};

    disk->live.count = 0;
    disk->live.root = new_inode(S_IFDIR | 0755);
    for (size_t i = 0; i < ARRAY_SIZE(dirs); i++)
        create_path(disk, dirs[i], S_IFDIR | 0755);
    mount_run(disk);
}

struct sim_disk *sim_disk_new(void)
{
    struct sim_disk *disk = calloc(1, sizeof(*disk));

    assert(disk);
    sim_disk_wipe(disk);
    return disk;
}

/* A directory's inode has no content, so the trees can share it. */
static void copy_synced_files(struct sim_tree *to, const struct sim_tree *from)
{
    copy_tree(to, from);
    for (struct sim_entry *entry = to->entries; entry < to->entries + to->count; entry++) {
        const struct sim_inode *original = entry->inode;

        if (S_ISDIR(original->mode))
            continue;
        entry->inode = new_inode(original->mode);
        entry->inode->owner = original->owner;
        entry->inode->group = original->group;
        entry->inode->is_in_memory = original->is_in_memory;
        sim_disk_append(entry->inode, original->bytes, original->synced_length);
        entry->inode->synced_length = original->synced_length;
    }
}

struct sim_tree *sim_disk_take_snapshot(const struct sim_disk *disk)
{
    struct sim_tree *snapshot = malloc(sizeof(*snapshot));

    assert(snapshot);
    copy_synced_files(snapshot, &disk->durable);
    return snapshot;
}

void sim_disk_restore(struct sim_disk *disk, const struct sim_tree *snapshot)
{
    copy_synced_files(&disk->live, snapshot);
    mount_run(disk);
}
