#define _GNU_SOURCE /* group_member */
#include "common/keys/group.h"

#include <errno.h>
#include <grp.h>
#include <pthread.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

static bool is_users_own(const struct group *entry)
{
    const struct passwd *user = getpwuid(geteuid());
    bool own = user != NULL && strcmp(user->pw_name, entry->gr_name) == 0;
    for (char *const *member = entry->gr_mem; own && *member != NULL; member++)
        own = strcmp(*member, entry->gr_name) == 0;
    return own;
}

static bool is_primary_of_another(gid_t group)
{
    const struct passwd *user;
    setpwent();
    while ((user = getpwent()) != NULL && (user->pw_gid != group || user->pw_uid == geteuid()))
        continue;
    endpwent();
    return user != NULL;
}

bool node_group_is_private(gid_t group)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the C library's static entries */
    if (group != getegid() && !group_member(group))
        return false;
    pthread_mutex_lock(&lock);
    errno = 0;
    const struct group *entry = getgrgid(group);
    const bool is_private = (entry != NULL ? is_users_own(entry) : errno == 0 || errno == ENOENT) &&
                            !is_primary_of_another(group);
    pthread_mutex_unlock(&lock);
    return is_private;
}
