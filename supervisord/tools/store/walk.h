/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * walk - lists a directory of a MinIO bucket completely.
 *
 * For a page, each drive of MinIO stops after about 1,070 objects. It also counts objects whose
 * deletion it has missed, and those of "app-api/" if the page begins inside "app/". The page then
 * omits keys or claims to be the last one, without an error (cmd/metacache-walk.go). Directories
 * are not counted, so a listing of one level shows all of them.
 *
 * A walk therefore has two steps for a directory:
 *
 * 1. *Recursive pages* report most objects in few requests. None begins inside a subdirectory.
 * 2. *Level pages* show each subdirectory. One in which step 1 has found nothing gets both steps, and
 *    any other gets step 2. The directory of one blob, link, tag or upload needs no request if step 1
 *    has found its main object (see key.h).
 *
 * Nothing confirms the other objects of such a directory, such as a tag's history, or many objects
 * that share one level, such as gc's trash. One of them can be omitted only if a drive has more stale
 * objects than the page leaves room for, at least 66, and another drive lacks it or is offline.
 *
 * A page begins after a key. MinIO's continuation tokens are not used: they refer to a saved listing,
 * which ends early if its walk has failed, and they cost 5 s per page while a server hangs.
 *
 * Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_STORE_WALK_H
#define SUPERVISORD_STORE_WALK_H

#include "supervisord/tools/store/http.h"

struct store_walk;

/*
 * Takes over a request for any kind of listing, adds its walk to the list, and queues its first
 * STORE_LIST_PAGE request. The handlers receive `request`, and each entry once.
 */
int store_walk_begin(struct store_walk **walks, struct store *store, struct store_request *request);

/* Sets the members that select the page of a STORE_LIST_PAGE request. They refer to `ret_cursor`. */
void store_walk_select_page(const struct store_request *request,
                            struct store_http_request *http_request,
                            struct store_page_cursor *ret_cursor);

/* Reports the page's new entries, and queues the next pages. After the last one, frees the walk. */
int store_walk_handle_page(struct store_walk **walks, const struct store_request *request,
                           const struct store_http_response *response,
                           const struct store_handlers *handlers);

/* Frees the walks that an error has interrupted. Their queued requests must not run. */
void store_walk_free_all(struct store_walk **walks);

#endif
