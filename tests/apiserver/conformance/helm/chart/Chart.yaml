apiVersion: v2
name: shop
description: One of each kind that charts usually have.
version: 0.1.0
