#!/bin/sh
# A `docker` that builds and starts nothing. An image with "postgres" in its name is a database, any other a web server.
# Their ports lead to $DATABASE_PORT and $WEB_PORT. A container that migrates exits at once.
# It is a shell script, because one trial calls it a hundred times.
names=
for word; do
    case "$word" in -*) ;; *) names="$names $word" ;; esac
done
case "$names" in
    *postgres*) kind=postgres inside=5432 outside=$DATABASE_PORT volumes='{"/var/lib/postgresql/data": {}}' ;;
    *example/api*) kind=example/api inside=9000 outside=$WEB_PORT volumes=null ;;
    *) kind=web inside=8080 outside=$WEB_PORT volumes=null ;;
esac
built=$HOME/built-image
id=$(printf %064d 0)
[ ! -e "$built" ] || read -r id _ <"$built"

case "$*" in
    --version) echo "Docker version 28.1.0" ;;
    version*) echo amd64 ;;
    "context inspect "*) echo "unix://$HOME/no-engine" ;;
    "build "*)
        for context; do :; done
        find "$context" -maxdepth 1 \( -name Dockerfile -o -name '*.py' \) | sort | xargs cat | sha256sum >"$built" ;;
    "push "*) echo "latest: digest: sha256:$id size: 1" ;;
    "image inspect "*)
        printf '[{"Id": "sha256:%s", "Os": "linux", "Architecture": "amd64", "Config": ' "$id"
        printf '{"Cmd": ["serve"], "WorkingDir": "/app", "ExposedPorts": {"%s/tcp": {}}, "Volumes": %s}}]\n' "$inside" "$volumes" ;;
    "create "*migrate*) echo finished-container ;;
    "create "*) echo "$kind-container" ;;
    "container inspect "*)
        [ "$3" = finished-container ] && running=false || running=true
        printf '[{"State": {"Running": %s, "ExitCode": 0, "Pid": 0}, "Config": {"User": ""}}]\n' $running ;;
    "exec "*/proc/net/tcp*) printf 'sl local_address rem_address st\n0: 00000000:%04X 00000000:0000 0A\n' "$inside" ;;
    "port "*) echo "127.0.0.1:$outside" ;;
    "top "*) printf 'PID RSS\n1 20000\n' ;;
    "network inspect "*) echo '[{"IPAM": {"Config": [{"Subnet": "192.0.2.0/24"}]}}]' ;;
    "run "*os-release*) echo bookworm ;;
    "cp - "*) cat >/dev/null ;;
    "image rm "*) ;;
    *)
        case "$1" in
            cp | diff | exec | history | logs | network | ps | pull | rm | run | start | stop | tag | volume) ;;
            *) echo "tests/stand_ins/docker.sh does not know: docker $*" >&2; exit 125 ;;
        esac ;;
esac
