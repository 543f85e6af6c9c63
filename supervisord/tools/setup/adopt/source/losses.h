/* SPDX-License-Identifier: GPL-2.0-or-later */
/* losses - what surrounds an old registry, and would not surround the cluster that replaces it. */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_LOSSES_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_LOSSES_H

#include "base/arena.h"
#include "base/err.h"

enum setup_loss_kind {
    SETUP_LOSS_FEATURE, /* Something stops working. */
    SETUP_LOSS_RULE,    /* A client may gain a right. */
};

struct setup_loss {
    enum setup_loss_kind kind;
    char text[ERR_TEXT_BYTES];
    struct setup_loss *next;
};

/* To initialize it, set the arena and zero the rest. */
struct setup_losses {
    struct arena *arena;
    struct setup_loss *first, *last;
    bool is_incomplete; /* An allocation has failed. */
};

__attribute__((format(printf, 3, 4))) void
setup_losses_add(struct setup_losses *losses, enum setup_loss_kind kind, const char *format, ...);
bool setup_losses_has(const struct setup_losses *losses, enum setup_loss_kind kind);

#endif
