/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * multipart - lists and aborts a bucket's incomplete multipart uploads, which hold the data of
 * unfinished pushes and appear in no listing of objects.
 *
 * Functions block, and return 0 or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_STORE_MULTIPART_H
#define SUPERVISORD_STORE_MULTIPART_H

#include "supervisord/tools/store/http.h"

/* To initialize the client, zero it and set `http`. */
struct store_multipart_client {
    struct store_http_client http;
    bool
        is_run_aborted; /* The last error came from the store's on_progress(), not from a request. */
};

struct store_multipart_upload {
    struct store_multipart_upload *next;
    const char *key, *id;
    /* Set by store_multipart_list_parts(): */
    uint64_t size_bytes;
    int64_t written_ns; /* Latest write time of its parts. */
    bool is_gone;       /* The upload was completed or aborted since it was listed. */
};

/*
 * Calls `callback` for each upload whose key starts with `prefix`. Keys outside the registry's tree
 * are never passed on. MinIO finds uploads only by their complete key; for the prefix "" it returns
 * those that were started on the queried server since that server's last restart.
 */
int store_multipart_list(struct store_multipart_client *client, const char *prefix,
                         store_page_entry_callback *callback, void *owner);

int store_multipart_list_parts(struct store_multipart_client *client,
                               struct store_multipart_upload *upload);
int store_multipart_abort(struct store_multipart_client *client,
                          const struct store_multipart_upload *upload);

#endif
