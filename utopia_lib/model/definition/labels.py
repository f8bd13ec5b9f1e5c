"""Name the labels that request more from our scheduler than Marathon's API can express. Marathon ignores them."""

ON = "true"
HEALTH_HOST = "UTOPIA_HEALTH_HOST"  # a host name: HTTP and TCP checks follow `health_request`
AWAIT_EDGES = "UTOPIA_AWAIT_EDGES"  # a new instance replaces an old one only when the edges reach it
OWN_VARIABLES = "UTOPIA_OWN_VARIABLES"  # the scheduler sets neither HOST nor variables for ports
SPREAD = "UTOPIA_SPREAD"  # prefer the racks and hosts with the fewest instances
GROW = "UTOPIA_GROW"  # when one new instance serves, several start at once
ALONE = "UTOPIA_ALONE"  # a replacement starts only when the instance before it has stopped
JOBS = "UTOPIA_JOBS"  # JSON: commands that run on a schedule, with the definition of the application
BACKUP = "UTOPIA_BACKUP"  # for the backup service. The variable with this name has the command, for the agent
PROCESS = "UTOPIA_PROCESS"  # the name in `processes`. Without a health check, it replaces another after 5 s
STOP_FIRST = "UTOPIA_STOP_FIRST"  # like ALONE, but the instance may move to another host
USES = "UTOPIA_USES"  # HOST=TEAM/NAME, separated by blanks: these host names lead straight to the instances
CALLERS = "UTOPIA_CALLERS"  # TEAM or TEAM/NAME, separated by blanks
CANARY = "UTOPIA_CANARY"  # the percentage of the requests to TEAM/NAME that TEAM/NAME.canary gets
CANARY_HOST = "UTOPIA_CANARY_HOST"  # host names, separated by blanks, that lead only to the canary
PREVIEW = "UTOPIA_PREVIEW"  # its name. Such containers are confined, also in an open environment
PREVIEW_PORT = "UTOPIA_PREVIEW_PORT"  # the parent's `tcp` port, which callers still dial
DATABASE = "utopia-database"  # ENGINE:VERSION. Its users get the revision of its password that it has itself
STANDBY = "utopia-database-standby"  # on both members of a pair: the applications that ask for it, separated by blanks
SETUP = "UTOPIA_SETUP"  # a variable, because other teams can read labels: see container_setup.py
AUTOSCALE = "UTOPIA_AUTOSCALE"  # only for the console, which finds the processes with `autoscale` by it

# For our router. The names follow marathon-lb's, so a router of an older release closes the port instead of opening it.
ROUTES = "HAPROXY_0_UTOPIA_ROUTES"  # separated by blanks, with paths and wildcards. It also means: no service ports
ROUTE_OPTIONS = "HAPROXY_0_UTOPIA_ROUTE_OPTIONS"  # for ROUTES: ROUTE[,port=INDEX[,http2]][,strip][,redirect=HOST]
TIMEOUT = "HAPROXY_0_UTOPIA_TIMEOUT"  # seconds
HTTP2 = "HAPROXY_0_UTOPIA_HTTP2"
STICKY = "HAPROXY_0_UTOPIA_STICKY"  # like HAPROXY_0_STICKY, and also for clients without cookies
COMPRESS = "HAPROXY_0_UTOPIA_COMPRESS"
STRICT_HEADERS = "HAPROXY_0_UTOPIA_STRICT_HEADERS"
HTTPS_REDIRECTS = "HAPROXY_0_UTOPIA_HTTPS_REDIRECTS"
MAINTENANCE = "HAPROXY_0_UTOPIA_MAINTENANCE"  # the HTML page that answers all requests, in base64
SERVED = "HAPROXY_ENABLED"  # "false": no edge serves any port
HTTPS_ONLY = "HAPROXY_0_REDIRECT_TO_HTTPS"
ALLOW = "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL"
