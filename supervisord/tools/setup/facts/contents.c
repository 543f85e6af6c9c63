/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/contents.h"

#include <errno.h>
#include <string.h>

#include "base/net/url.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/setup/system/http.h"

#define LISTING_TIMEOUT_NS (30 * NS_PER_S)

/* The first layout needs every node, and is recorded before Garage gets it. */
static int check_no_layout(struct admin_change *change, struct err *err)
{
    struct admin_garage_files files;
    struct admin_layout_status status;
    struct err ignored_err;

    admin_garage_files_load(change);
    const int r = admin_garage_files_read(&change->files, &files, err);
    if (r < 0)
        return r;
    const bool has_layout =
        files.record.version > 0 ||
        (admin_api_get_status(&files.api, NULL, &status, &ignored_err) == 0 && status.version > 0);
    explicit_bzero(&files, sizeof(files));
    return has_layout ? err_set(err, EEXIST, "the storage has been started") : 0;
}

static int ignore_progress(void *owner)
{
    (void)owner;
    return 0;
}

static int check_blob(void *owner, const struct store_request *request,
                      const struct store_listing_entry *entry)
{
    (void)request;
    if (entry->is_directory || setup_http_is_probe_blob(entry->key))
        return 0;
    return err_set(owner, ENOTEMPTY, "the storage has images");
}

/* Unlike tags and repositories, blobs also show an image that was deleted. */
int setup_contents_check_no_blobs(const struct backup_location *location, struct err *err)
{
    const struct store_handlers handlers = {.owner = err, .on_entry = check_blob};
    struct store *store = NULL;
    int r = backup_location_open(location, &store, err);

    if (r == 0) {
        store->on_progress = ignore_progress;
        store->deadline = monotime_add(monotime_now(), LISTING_TIMEOUT_NS);
        r = store->driver->detect_properties(store);
    }
    if (r == 0)
        r = store_run_request(store, STORE_LIST_RECURSIVE, "blobs/", &handlers);
    store_close(store);
    return r;
}

static int check_no_blobs(const struct admin_change *change, struct err *err)
{
    struct registry_config_info info;
    struct registry_storage storage;
    struct backup_location location;
    int r = admin_stage_parse_storage(&change->files, &change->settings->registries[0].params,
                                      &info, &storage, err);

    if (r == 0)
        r = backup_location_from_storage(&storage, &location, err);
    if (r == 0)
        r = setup_contents_check_no_blobs(&location, err);
    explicit_bzero(&storage, sizeof(storage));
    explicit_bzero(&location, sizeof(location));
    return r;
}

/* During a move to that Garage, the images are still in the former storage. */
static bool uses_created_garage(const struct admin_change *change)
{
    struct registry_config_info info;
    struct url url;
    struct err ignored_err;

    return admin_garage_files_get_directory(change->settings) &&
           admin_stage_parse_registry(&change->files, &change->settings->registries[0].params,
                                      &info, &ignored_err) == 0 &&
           url_parse(info.s3_url, &url) == URL_OK && url.port == MANAGED_STORE_S3_PORT &&
           registry_endpoint_is_loopback(url.host);
}

static enum setup_contents inspect_storage(struct admin_change *change, struct err *reason)
{
    if (!change->settings || change->settings->registry_count != 1) {
        (void)err_set(reason, ENOTSUP, "regha.conf does not have exactly one registry");
        return SETUP_CONTENTS_UNKNOWN;
    }
    if (uses_created_garage(change))
        return check_no_layout(change, reason) == 0 ? SETUP_CONTENTS_NO_STORAGE
                                                    : SETUP_CONTENTS_UNKNOWN;
    const int r = check_no_blobs(change, reason);
    if (r == 0)
        return SETUP_CONTENTS_EMPTY;
    if (r == -ENOTEMPTY)
        return SETUP_CONTENTS_IMAGES;
    (void)err_set(reason, -r, "the storage cannot be checked for images: %s", reason->text);
    return SETUP_CONTENTS_UNKNOWN;
}

enum setup_contents setup_contents_inspect(struct err *reason)
{
    struct admin_call call = {.is_read_only = true, .out = stderr};
    struct admin_change *change;

    if (admin_change_begin(&call, &change, reason) < 0)
        return SETUP_CONTENTS_UNKNOWN;
    const enum setup_contents contents = inspect_storage(change, reason);
    admin_change_free(change);
    return contents;
}
