salt://fluentd/files/plugin/in_utopia_access.rb
