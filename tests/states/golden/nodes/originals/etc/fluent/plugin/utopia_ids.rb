salt://fluentd/files/plugin/utopia_ids.rb
