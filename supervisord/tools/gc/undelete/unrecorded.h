/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unrecorded - finds the images that clients have deleted, and that no record names.
 *
 * The registry deletes only an image's revision link and tags. The manifest stays as plain data, and
 * the links to its layers or children show in which repository it was. The tag's name is lost.
 *
 * A link counts here if the graph has it, even if the storage no longer does. The caller therefore
 * first adds the links that the records name. Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_UNDELETE_UNRECORDED_H
#define SUPERVISORD_GC_UNDELETE_UNRECORDED_H

#include "supervisord/tools/gc/graph.h"

/* Adds a former link to the graph. `directory` is STORE_KEY_LAYERS_DIR or STORE_KEY_REVISIONS_DIR. */
int gc_unrecorded_add_former_link(struct gc_mark_state *mark, const char *repository,
                                  const char *directory, const struct gc_blob *blob);

typedef int gc_unrecorded_callback(void *owner, const char *repository, struct gc_blob *manifest);

/* Calls `callback` for each manifest whose parts, but not itself, a repository has linked. */
int gc_unrecorded_find_images(struct gc_mark_state *mark, gc_unrecorded_callback *callback,
                              void *owner);

#endif
