/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/losses.h"

#include "base/strbuf.h"

void setup_losses_add(struct setup_losses *losses, enum setup_loss_kind kind, const char *format,
                      ...)
{
    struct setup_loss *loss = arena_allocate(losses->arena, 1, sizeof(*loss));
    va_list arguments;

    if (!loss) {
        losses->is_incomplete = true;
        return;
    }
    loss->kind = kind;
    va_start(arguments, format);
    strbuf_vformat_message(loss->text, sizeof(loss->text), format, arguments);
    va_end(arguments);
    if (losses->last)
        losses->last->next = loss;
    else
        losses->first = loss;
    losses->last = loss;
}

bool setup_losses_has(const struct setup_losses *losses, enum setup_loss_kind kind)
{
    for (const struct setup_loss *loss = losses->first; loss; loss = loss->next)
        if (loss->kind == kind)
            return true;
    return false;
}
