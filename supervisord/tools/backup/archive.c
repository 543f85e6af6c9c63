/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/archive.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/backup/layout.h"

#define MARKER_HEADER "regha-backup 1\n"
#define TEST_KEY      "regha/gc-markers/deletion"
#define NAME_FORMAT   "%Y%m%dT%H%M%SZ"
#define TIME_MAX_S    (INT64_MAX / NS_PER_S / 2)

static struct store *get_store(const struct backup_archive *archive)
{
    return archive->job->stores[archive->side];
}

static const char *get_name(const struct backup_archive *archive)
{
    return archive->job->locations[archive->side]->name;
}

static const char *get_directory(const struct backup_archive *archive)
{
    return archive->has_copies ? BACKUP_ARCHIVE_COPIES_DIR : BACKUP_ARCHIVE_SNAPSHOTS_DIR;
}

static struct backup_key get_key(const struct backup_archive *archive,
                                 const struct backup_archive_snapshot *snapshot)
{
    struct backup_key key;

    snprintf(key.text, sizeof(key.text), "%s%s", get_directory(archive), snapshot->name);
    return key;
}

static struct backup_archive_snapshot name_snapshot(time_t time_s, uint64_t list_bytes)
{
    struct backup_archive_snapshot snapshot = {
        .time_ns = time_s * NS_PER_S, .list_bytes = list_bytes, .written_ns = time_s * NS_PER_S};
    struct tm fields = {0};

    gmtime_r(&time_s, &fields);
    strftime(snapshot.name, sizeof(snapshot.name), NAME_FORMAT, &fields);
    return snapshot;
}

static int insert_snapshot(struct backup_archive *archive, struct backup_archive_snapshot snapshot)
{
    struct backup_archive_snapshot *snapshots =
        reallocarray(archive->snapshots, archive->count + 1, sizeof(snapshot));
    size_t i = archive->count;

    if (!snapshots)
        return backup_job_fail_no_memory(archive->job);
    for (; i > 0 && snapshots[i - 1].time_ns < snapshot.time_ns; i--)
        snapshots[i] = snapshots[i - 1];
    snapshots[i] = snapshot;
    archive->snapshots = snapshots;
    archive->count++;
    return 0;
}

/* The hash is cryptographic, because the writer of a list can influence its ETag. */
static uint64_t extend_hash(uint64_t hash, const void *bytes, size_t length)
{
    unsigned char digest[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;

    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, (const unsigned char *)&hash, sizeof(hash));
    crypto_hash_sha256_update(&state, bytes, length);
    crypto_hash_sha256_final(&state, digest);
    memcpy(&hash, digest, sizeof(hash));
    return hash;
}

static uint64_t hash_entry(const struct store_listing_entry *entry)
{
    uint64_t hash = extend_hash(entry->size_bytes, entry->key, strlen(entry->key));

    hash = extend_hash(hash, entry->etag, strlen(entry->etag));
    hash = extend_hash(hash, &entry->written_ns, sizeof(entry->written_ns));
    return extend_hash(hash, &entry->is_archived, sizeof(entry->is_archived));
}

uint64_t backup_archive_hash_older_lists(const struct backup_archive *archive)
{
    uint64_t hash = 0;

    for (size_t i = 1; i < archive->count; i++)
        hash = extend_hash(hash, &archive->snapshots[i].stamp, sizeof(archive->snapshots[i].stamp));
    return hash;
}

static int handle_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    const char *name = entry->key + strlen(get_directory(owner));
    struct tm fields = {0};
    const time_t time_s = strptime(name, NAME_FORMAT, &fields) ? timegm(&fields) : 0;

    (void)request;
    if (time_s <= 0 || time_s > TIME_MAX_S)
        return 0;
    struct backup_archive_snapshot snapshot = name_snapshot(time_s, entry->size_bytes);
    snapshot.stamp = hash_entry(entry);
    snapshot.is_archived = entry->is_archived;
    return strcmp(snapshot.name, name) == 0 ? insert_snapshot(owner, snapshot) : 0;
}

static int parse_marker(void *owner, const char *bytes, size_t length)
{
    struct backup_archive *archive = owner;
    const size_t header_length = strlen(MARKER_HEADER);

    /* With any other content the backup has no owner, so it can only be read. */
    if (length < header_length + DIGEST_TEXT_BYTES ||
        memcmp(bytes, MARKER_HEADER, header_length) != 0)
        return 0;
    const char *owner_line = bytes + header_length;
    const bool has_key_line = length >= header_length + 2 * DIGEST_TEXT_BYTES;
    memcpy(archive->marker.owner, owner_line, DIGEST_TEXT_BYTES - 1);
    memcpy(archive->marker.key, has_key_line ? owner_line + DIGEST_TEXT_BYTES : owner_line,
           DIGEST_TEXT_BYTES - 1);
    return 0;
}

int backup_archive_list(struct backup_archive *archive)
{
    const struct store_handlers handlers = {.owner = archive, .on_entry = handle_entry};

    archive->marker = (struct backup_archive_marker){.owner = ""};
    archive->count = 0;
    int r = store_run_request(get_store(archive), STORE_LIST_RECURSIVE, get_directory(archive),
                              &handlers);
    if (r == 0)
        r = store_read_file(get_store(archive), BACKUP_LAYOUT_BACKUP_MARKER, parse_marker, archive);
    return r < 0 ? err_set(archive->job->err, -r, "%s: %s", get_name(archive),
                           archive->job->err->text)
                 : 0;
}

int backup_archive_open(struct backup_archive *archive, const struct backup_location *location)
{
    archive->job->is_archive[archive->side] = true;
    int r = backup_job_open(archive->job, archive->side, location);
    if (r == 0)
        r = backup_archive_list(archive);
    /* Snapshots stay readable if the marker is lost. */
    if (r == -ENOENT || (r == 0 && archive->marker.owner[0] == '\0' && archive->count == 0))
        return err_set(archive->job->err, ENOENT, "%s has no backup; %s", location->name,
                       backup_location_is_directory(location)
                           ? "is its file system mounted?"
                           : "are the bucket and rootdirectory correct?");
    return r;
}

void backup_archive_fini(struct backup_archive *archive)
{
    free(archive->snapshots);
}

int backup_archive_lock(struct backup_archive *archive, const char *owner)
{
    int r = backup_job_lock(archive->job, archive->side);

    if (r == 0)
        r = backup_archive_list(archive);
    if (r == 0 && strcmp(archive->marker.owner, owner) != 0)
        return err_set(
            archive->job->err, EPERM,
            "the backup in %s belongs to another cluster or key; reghactl backup init takes it over, but after a promotion see regha-recover(7) first",
            get_name(archive));
    return r;
}

static int refuse_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    const struct backup_archive *archive = owner;

    (void)request;
    (void)entry;
    return err_set(
        archive->job->err, EPERM,
        "%s holds a registry's storage or a copy of it; a backup needs a place of its own",
        get_name(archive));
}

int backup_archive_test_deletion(const struct backup_archive *archive)
{
    struct store *store = get_store(archive);

    if (!store->bucket || archive->job->is_dry_run)
        return 0;
    int r = store->driver->write_object(store, TEST_KEY, "");
    if (r == 0)
        r = store_run_request(store, STORE_DELETE, TEST_KEY, NULL);
    return r < 0
               ? err_set(archive->job->err, -r, "a backup must write and delete objects in %s: %s",
                         get_name(archive), archive->job->err->text)
               : 0;
}

static int write_marker(struct store *store, const struct backup_archive_marker *marker)
{
    char text[sizeof(MARKER_HEADER) + sizeof(*marker)];

    snprintf(text, sizeof(text), MARKER_HEADER "%s\n%s\n", marker->owner, marker->key);
    const int r = store->driver->write_object(store, BACKUP_LAYOUT_BACKUP_MARKER, text);
    return r < 0 ? r : store->driver->flush(store);
}

int backup_archive_claim(struct backup_archive *archive, const struct backup_archive_marker *marker)
{
    const struct store_handlers handlers = {.owner = archive, .on_entry = refuse_entry};
    struct store *store = get_store(archive);
    int r = store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_REPOSITORIES_DIR, &handlers);

    /* Pruning would delete blobs that were there before. */
    if (r == 0 && archive->marker.owner[0] == '\0' && archive->count == 0)
        r = store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_BLOBS_DIR, &handlers);
    if (r == 0)
        r = backup_archive_test_deletion(archive);
    if (r == 0)
        r = backup_job_lock(archive->job, archive->side);
    if (r < 0 || archive->job->is_dry_run)
        return r;
    return write_marker(store, marker);
}

int backup_archive_release(struct backup_archive *archive)
{
    memset(archive->marker.owner, '0', DIGEST_TEXT_BYTES - 1);
    return archive->job->is_dry_run ? 0 : write_marker(get_store(archive), &archive->marker);
}

bool backup_archive_is_released(const struct backup_archive *archive)
{
    return strspn(archive->marker.owner, "0") == DIGEST_TEXT_BYTES - 1;
}

int backup_archive_find(const struct backup_archive *archive, const char *prefix, size_t *ret_index)
{
    for (*ret_index = 0; *ret_index < archive->count; ++*ret_index)
        if (!prefix || string_has_prefix(archive->snapshots[*ret_index].name, prefix))
            return 0;
    return err_set(archive->job->err, ENOENT, "%s has no snapshot %s", get_name(archive),
                   prefix ? prefix : "yet");
}

int backup_archive_check_not_pruned(struct backup_archive *archive, const char *name)
{
    size_t index;
    const int r = backup_archive_list(archive);

    if (r < 0 || backup_archive_find(archive, name, &index) == 0)
        return r;
    return err_set(archive->job->err, ESTALE,
                   "snapshot %s was pruned meanwhile; repeat the command with a newer one", name);
}

static int store_length(void *owner, const struct store_request *request, const char *bytes,
                        size_t length)
{
    (void)request;
    *(size_t *)owner = bytes ? length : 0;
    return 0;
}

static int classify_read_error(void *owner, const struct store_request *request,
                               const struct store_read_failure *failure)
{
    (void)owner;
    (void)request;
    return failure->kind == STORE_FAILURE_DATA ? -EBADMSG : -EIO;
}

/* The caller frees `*ret_text`, also after an error. */
static int read_text(const struct backup_archive *archive,
                     const struct backup_archive_snapshot *snapshot, char **ret_text,
                     size_t *ret_length)
{
    const struct store_handlers handlers = {
        .owner = ret_length, .on_read = store_length, .on_read_error = classify_read_error};

    if (snapshot->list_bytes == 0 || snapshot->list_bytes > BACKUP_SNAPSHOT_BYTES_MAX)
        return -EBADMSG;
    *ret_length = (size_t)snapshot->list_bytes;
    *ret_text = malloc(*ret_length);
    if (!*ret_text)
        return -ENOMEM;
    const int r = store_enqueue_range(get_store(archive), STORE_READ_RANGE, NULL,
                                      get_key(archive, snapshot).text,
                                      (struct store_range){0, *ret_length, *ret_text});
    return r < 0 ? r : store_run_requests(get_store(archive), &handlers);
}

static int write_text(const struct backup_archive *archive,
                      const struct backup_archive_snapshot *snapshot, char *text)
{
    int r =
        store_enqueue_range(get_store(archive), STORE_WRITE, NULL, get_key(archive, snapshot).text,
                            (struct store_range){0, (size_t)snapshot->list_bytes, text});

    if (r == 0)
        r = store_run_requests(get_store(archive), NULL);
    return r < 0 ? r : backup_job_flush(archive->job);
}

int backup_archive_copy_list(const struct backup_archive *from, size_t index,
                             const struct backup_archive *to)
{
    const struct backup_archive_snapshot *snapshot = &from->snapshots[index];
    CLEANUP(cleanup_free_string) char *text = NULL;
    size_t length = 0;

    if (read_text(from, snapshot, &text, &length) < 0 || length != snapshot->list_bytes)
        return err_set(from->job->err, EIO, "%s in %s cannot be read", get_key(from, snapshot).text,
                       get_name(from));
    return to->job->is_dry_run ? 0 : write_text(to, snapshot, text);
}

static int read_list(const struct backup_archive *archive, struct backup_archive_snapshot *snapshot,
                     struct backup_inventory *inventory)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    size_t length = 0;
    const int r = read_text(archive, snapshot, &text, &length);

    /* A retrieved object keeps its storage class, so only the read shows whether it is available. */
    if (r == -EIO && snapshot->is_archived)
        return -ENODATA;
    if (r < 0)
        return r;
    snapshot->trust =
        backup_snapshot_authenticate(text, length, snapshot->name, archive->job->list_key);
    return backup_snapshot_parse(text, length, inventory);
}

int backup_archive_load(struct backup_archive *archive, size_t index,
                        struct backup_inventory *inventory)
{
    struct backup_archive_snapshot *snapshot = &archive->snapshots[index];

    backup_inventory_fini(inventory);
    const int r = read_list(archive, snapshot, inventory);
    if (r < 0)
        backup_inventory_fini(inventory);
    snapshot->is_unreadable = r == -EBADMSG || r == -EPROTONOSUPPORT || r == -ENODATA;
    archive->job->has_archived_blobs |= r == -ENODATA;
    snapshot->is_incomplete = inventory->damaged_count > 0;
    if (inventory->written_ns != 0)
        snapshot->written_ns = inventory->written_ns;
    if (r == -EBADMSG)
        return err_set(
            archive->job->err, -r,
            "%s in %s is damaged or cannot be read; if the mount or the bucket works, delete it",
            get_key(archive, snapshot).text, get_name(archive));
    if (r == -ENODATA)
        return err_set(
            archive->job->err, -r,
            "the list of snapshot %s is in an archive storage class; see backup-archived in regha-troubleshoot(7)",
            snapshot->name);
    if (r == -EPROTONOSUPPORT)
        return err_set(archive->job->err, -r, "snapshot %s is from a later release of regha",
                       snapshot->name);
    return r == -ENOMEM ? backup_job_fail_no_memory(archive->job) : r;
}

bool backup_archive_is_suspect(const struct backup_archive *archive, size_t index)
{
    const struct backup_archive_snapshot *snapshot = &archive->snapshots[index];

    if (snapshot->is_unreadable || snapshot->trust == BACKUP_SNAPSHOT_AUTHENTIC)
        return false;
    for (size_t i = index + 1; i < archive->count; i++)
        if (archive->snapshots[i].trust == BACKUP_SNAPSHOT_AUTHENTIC)
            return true;
    return snapshot->trust == BACKUP_SNAPSHOT_ALTERED;
}

int backup_archive_distrust_if_suspect(struct backup_archive *archive, size_t index)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory earlier = {.arena = NULL};

    if (!archive->job->list_key || archive->snapshots[index].trust == BACKUP_SNAPSHOT_AUTHENTIC)
        return 0;
    for (size_t i = index + 1; i < archive->count && !backup_archive_is_suspect(archive, index);
         i++) {
        const int r = backup_archive_load(archive, i, &earlier);

        if (r < 0 && !archive->snapshots[i].is_unreadable)
            return r;
    }
    if (backup_archive_is_suspect(archive, index))
        archive->snapshots[index].trust = BACKUP_SNAPSHOT_ALTERED;
    return 0;
}

int backup_archive_delete(struct backup_archive *archive, size_t index)
{
    struct backup_archive_snapshot *snapshot = &archive->snapshots[index];
    const int r = archive->job->is_dry_run
                      ? 0
                      : store_run_request(get_store(archive), STORE_DELETE,
                                          get_key(archive, snapshot).text, NULL);

    if (r < 0)
        return r;
    archive->count--;
    memmove(snapshot, snapshot + 1, (archive->count - index) * sizeof(*snapshot));
    return 0;
}

int backup_archive_save(struct backup_archive *archive, int64_t time_ns)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    struct backup_job *job = archive->job;
    size_t length;

    job->inventory.written_ns = time_ns;
    /* Pruning relies on the order of the names, also after a clock was set back. */
    if (archive->count > 0)
        time_ns = MAX(time_ns, archive->snapshots[0].time_ns + NS_PER_S);
    struct backup_archive_snapshot snapshot = name_snapshot((time_t)(time_ns / NS_PER_S), 0);
    if (backup_snapshot_format(&job->inventory, snapshot.name, job->list_key, &text, &length) < 0)
        return backup_job_fail_no_memory(job);
    if (length > BACKUP_SNAPSHOT_BYTES_MAX)
        return err_set(job->err, EFBIG, "the registry has too many images for one snapshot");
    snapshot.list_bytes = length;
    int r = backup_job_flush(job);
    if (r == 0)
        r = write_text(archive, &snapshot, text);
    return r < 0 ? r : insert_snapshot(archive, snapshot);
}
