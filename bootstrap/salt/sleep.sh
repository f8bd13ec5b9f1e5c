#!/bin/sh
# Managed by bootstrap - edit bootstrap/salt/sleep.sh
# Start and stop Salt on an environment of one host. salt-awake.service runs all actions but `wake`.
set -eu
BIN=/opt/saltstack/salt/bin
USED=/run/utopia/salt-used
LOCK=/run/utopia-lock/lock
IDLE_MINUTES=5
SLOWNESS=${UTOPIA_SLOWNESS:-1}

is_connected() {
    [ -n "$(ss -Htn state established "sport = :$1")" ]
}

# Without the name `salt`, the command does not wait for this start.
minion_answers() {
    is_connected 4505 && timeout $((15 * SLOWNESS)) \
        $BIN/python -P -c 'from salt.scripts import salt_main; salt_main()' '*' test.ping >/dev/null 2>&1
}

# Count the minion, its jobs, and Salt's commands.
processes() {
    pgrep -af "^$BIN/python " | grep -cvE '^[0-9]+ [^ ]+ -P /etc/salt/salt-(master|api) '
}

is_needed() {
    is_connected "$API_PORT" && return
    [ "$(processes)" != 1 ] && return
    [ -e $LOCK ] && ! flock -n -s $LOCK true && return
    # A short job may begin and end between two checks.
    [ -n "$(find /var/cache/salt/master/encrypted -newermt '15 seconds ago' -print -quit)" ] && return
    # The operator's own schedules, beacons and reactors need running daemons.
    grep -qrsvx --exclude=utopia.conf 'schedule: {}' /etc/salt/minion.d /etc/salt/master.d && return
    # Sleep would hide a fault from `bootstrap status`.
    ! is_connected 4505
}

case $1 in
wake)
    shift
    touch -c $USED
    exec systemctl start salt-awake "$@"
    ;;
start)
    mkdir -p "${USED%/*}"
    touch $USED
    systemctl start --no-block salt-master salt-api
    systemctl is-enabled --quiet salt-minion 2>/dev/null || exit 0 # the first run is still copying its keys
    systemctl start --no-block salt-minion
    command -v ss >/dev/null || exit 0 # the first run installs it later, and waits for the minion itself
    # A minion never gets a job that was sent before it connected.
    deadline=$(($(date +%s) + 45 * SLOWNESS))
    until minion_answers; do
        if [ "$(date +%s)" -gt $deadline ]; then
            echo "the minion does not answer; see: journalctl -u salt-master -u salt-minion" >&2
            break
        fi
        sleep 0.2
    done
    ;;
watch)
    while :; do
        if is_needed; then touch $USED; fi
        [ -n "$(find $USED -mmin -$IDLE_MINUTES)" ] || exit 0
        sleep 10
    done
    ;;
stop)
    [ "${EXIT_CODE:-} ${EXIT_STATUS:-}" = "exited 0" ] || exit 0 # `watch` was interrupted
    # From now on, a new client waits for the next start. One that came just before did not.
    if is_needed; then exec systemctl start --no-block salt-awake; fi
    systemctl stop salt-api salt-minion
    systemctl stop salt-master
    systemctl reset-failed salt-api salt-minion salt-master # a slow stop is no fault
    ;;
esac
