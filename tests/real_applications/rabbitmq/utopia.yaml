name: rabbitmq
team: real
port: 5672
tcp: 15673
memory: 512
health: {start: 180s}
update: {patience: 4m, watch: 0}
data: /var/lib/rabbitmq
