name: redis
team: real
port: 6379
tcp: 15779
memory: 64
data: /data
