/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/multipart.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"

/* Ends a listing whose markers go in circles. A page usually has 1,000 entries. */
#define PAGES_MAX 1000

struct upload_filter {
    const char *root;
    store_page_entry_callback *callback;
    void *owner;
};

/* Status 404 is no error, because it means that there is no such upload. */
static int send_request(struct store_multipart_client *client,
                        const struct store_http_request *request, const char *subject)
{
    const struct store_http_response *response = &client->http.response;
    int r = store_wait_for_turn(client->http.store);

    client->is_run_aborted = r < 0;
    if (r == 0)
        r = store_http_perform(&client->http, request);
    if (r < 0 || response->status / 100 == 2 || response->status == 404)
        return r;
    return store_http_set_error(&client->http, subject, request->method ? "aborted" : "listed");
}

/* Lists the parts of an upload if `request` has a key, and otherwise uploads. */
static int list_pages(struct store_multipart_client *client, struct store_http_request request,
                      store_page_entry_callback *callback, void *owner)
{
    const struct store_http_response *response = &client->http.response;
    const char *subject = request.key ? "the parts of a multipart upload" : "multipart uploads";
    struct store_page_cursor cursor = {.token = ""}, next;
    int r = 0;

    for (int page = 0; page < PAGES_MAX; page++) {
        r = send_request(client, &request, subject);
        if (r < 0 || response->status == 404)
            return r;
        r = store_page_parse_multipart(&(struct store_multipart_page){response->body,
                                                                      response->body_bytes,
                                                                      request.key != NULL},
                                       callback, owner, &next);
        if (r < 0)
            break;
        if (next.token[0] == '\0')
            return 0;
        if (strcmp(next.token, cursor.token) == 0 && strcmp(next.upload_id, cursor.upload_id) == 0)
            break;
        cursor = next;
        request.more_parameters[1] =
            (struct s3_parameter){request.key ? "part-number-marker" : "key-marker", cursor.token};
        request.more_parameters[2] = (struct s3_parameter){
            "upload-id-marker", cursor.upload_id[0] != '\0' ? cursor.upload_id : NULL};
    }
    return r == 0 || r == -EBADMSG
               ? err_set(client->http.store->err, EBADMSG, "the listing of %s is invalid", subject)
               : r;
}

static int pass_on_if_below_root(void *owner, struct store_listing_entry *entry)
{
    const struct upload_filter *filter = owner;

    if (!string_has_prefix(entry->key, filter->root))
        return 0;
    entry->key += strlen(filter->root);
    return filter->callback(filter->owner, entry);
}

int store_multipart_list(struct store_multipart_client *client, const char *prefix,
                         store_page_entry_callback *callback, void *owner)
{
    const struct store *store = client->http.store;
    char full_prefix[2 * STORE_KEY_BYTES];
    const struct store_http_request request = {
        .query_parameter = {"uploads", ""},
        .more_parameters = {{"prefix", store->is_minio && prefix[0] == '\0' ? NULL : full_prefix}}};

    if (strbuf_format_exact(full_prefix, sizeof(full_prefix), "%s%s", store->prefix, prefix) < 0)
        return err_set(store->err, ENAMETOOLONG, "an object key is too long");
    return list_pages(client, request, pass_on_if_below_root,
                      &(struct upload_filter){store->prefix, callback, owner});
}

static int add_part(void *owner, struct store_listing_entry *part)
{
    struct store_multipart_upload *upload = owner;

    upload->size_bytes += part->size_bytes;
    upload->written_ns = MAX(upload->written_ns, part->written_ns);
    return 0;
}

int store_multipart_list_parts(struct store_multipart_client *client,
                               struct store_multipart_upload *upload)
{
    const struct store_http_request request = {.key = upload->key,
                                               .query_parameter = {"uploadId", upload->id}};
    const int r = list_pages(client, request, add_part, upload);

    upload->is_gone = client->http.response.status == 404;
    return r;
}

int store_multipart_abort(struct store_multipart_client *client,
                          const struct store_multipart_upload *upload)
{
    const struct store_http_request request = {"DELETE", upload->key,
                                               .query_parameter = {"uploadId", upload->id}};

    return send_request(client, &request, "a multipart upload");
}
