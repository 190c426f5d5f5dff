version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      maven:
        patterns: ['*']
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/tools]
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
