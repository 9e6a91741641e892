version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples/java]
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
    ignore:
      # A new major version of Postgres cannot open the data directories of users.
      - dependency-name: "io.zonky.test.postgres:*"
        update-types: ["version-update:semver-major"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
