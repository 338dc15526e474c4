scope: {acls: '*', quotas: '*'}
topics: [{name: orders, partitions: 2, configs: {retention.ms: 3d}}]
acls: [{principal: new, allow: read, topic: orders}]
quotas: [{user: app, producer_byte_rate: 3MB}]
