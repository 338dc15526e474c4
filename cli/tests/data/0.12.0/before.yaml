acls: [{principal: old, allow: read, topic: orders}]
quotas: [{user: app, producer_byte_rate: 1MB, consumer_byte_rate: 2MB}]
