salt://fluentd/files/plugin/in_utopia_journal.rb
