/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/step.h"

#include "base/macro.h"

static const struct {
    enum setup_step set_up, adopt, move;
} steps_by_state[] = {
    [SETUP_STATE_NEW] = {SETUP_STEP_CREATE, SETUP_STEP_BEGIN_ADOPTION,
                         SETUP_STEP_REFUSE_NO_REGISTRY},
    [SETUP_STATE_PURGED] = {SETUP_STEP_REFUSE_PURGED, SETUP_STEP_REFUSE_PURGED,
                            SETUP_STEP_REFUSE_PURGED},
    [SETUP_STATE_INVALID] = {SETUP_STEP_CHANGE, SETUP_STEP_REFUSE_INVALID,
                             SETUP_STEP_REFUSE_INVALID},
    [SETUP_STATE_ANSWERS_SAVED] = {SETUP_STEP_REVIEW_DRAFT, SETUP_STEP_BEGIN_ADOPTION,
                                   SETUP_STEP_REFUSE_NO_REGISTRY},
    [SETUP_STATE_DRAFT] = {SETUP_STEP_REVIEW_DRAFT, SETUP_STEP_REFUSE_OWN_REGISTRY,
                           SETUP_STEP_MOVE},
    [SETUP_STATE_CONFIGURED] = {SETUP_STEP_CHANGE, SETUP_STEP_REFUSE_OWN_REGISTRY, SETUP_STEP_MOVE},
    [SETUP_STATE_ADOPTING_HERE] = {SETUP_STEP_CHANGE, SETUP_STEP_CONTINUE_ADOPTION,
                                   SETUP_STEP_REFUSE_ADOPTING},
    [SETUP_STATE_ADOPTING_ELSEWHERE] = {SETUP_STEP_CHANGE, SETUP_STEP_REFUSE_ADOPTING,
                                        SETUP_STEP_REFUSE_ADOPTING},
    [SETUP_STATE_ADOPTED] = {SETUP_STEP_CHANGE, SETUP_STEP_CONTINUE_ADOPTION, SETUP_STEP_MOVE},
};
static_assert(ARRAY_SIZE(steps_by_state) == SETUP_STATE_COUNT, "each state has a row");

enum setup_step setup_step_choose(enum setup_request request, enum setup_state state)
{
    switch (request) {
    case SETUP_REQUEST_SET_UP:
        return steps_by_state[state].set_up;
    case SETUP_REQUEST_ADOPT:
        return steps_by_state[state].adopt;
    case SETUP_REQUEST_MOVE:
        return steps_by_state[state].move;
    /* These repair a node in any state. Whether that is safe depends on the other nodes. */
    case SETUP_REQUEST_JOIN:
        return SETUP_STEP_JOIN;
    case SETUP_REQUEST_RESTORE:
        return SETUP_STEP_RESTORE;
    case SETUP_REQUEST_RECOVER_STORE:
        return SETUP_STEP_RECOVER_STORE;
    case SETUP_REQUEST_RESET:
        return SETUP_STEP_RESET;
    case SETUP_REQUEST_COUNT:
        break;
    }
    return SETUP_STEP_REFUSE_INVALID;
}

bool setup_step_uses_draft(enum setup_step step)
{
    return step == SETUP_STEP_FINISH_DRAFT || step == SETUP_STEP_RECREATE_DRAFT;
}
