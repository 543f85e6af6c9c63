/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/choices.h"

bool setup_choices_name_storage(const struct setup_choices *choices)
{
    return choices->store_directory[0] != '\0' || choices->answers.directory[0] != '\0' ||
           choices->garage_config_path || setup_answers_has_s3_setting(&choices->answers);
}
