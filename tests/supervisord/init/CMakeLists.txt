# SPDX-License-Identifier: GPL-2.0-or-later
regha_test(supervisord/init/restart init)
regha_test(supervisord/init/launcher_policy init)
