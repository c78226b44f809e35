apiVersion: v2
name: tandem
description: A Tandem validator with its signer and standby, followers with JSON-RPC, and proving workers
type: application
version: 0.6.0
# For ReadWriteOncePod.
kubeVersion: ">=1.29.0-0"
