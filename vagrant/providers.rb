# frozen_string_literal: true

require "fileutils"

# What each provider makes of a machine.
module Utopia
  EMULATED_BOOT_SECONDS = 1200

  # Vagrant finds a container by its id. That changes when `bootstrap` gives the machine other arguments.
  def self.adopt(machine)
    dotfile = File.expand_path(ENV.fetch("VAGRANT_DOTFILE_PATH", ".vagrant"), ROOT)
    file = File.join(dotfile, "machines", machine["name"], "docker", "id")
    return if File.exist?(file) && File.read(file).strip == machine["id"]

    FileUtils.mkdir_p(File.dirname(file))
    File.write(file, machine["id"])
  end

  # The image is baked before; `build_dir` would have Vagrant make, and with `destroy` remove, one per machine.
  DOCKER = lambda do |node, machine, inputs|
    adopt(machine) if machine["id"]
    node.ssh.username = "root"
    node.ssh.private_key_path = inputs["key"] # the environment's own; machines get its public half when they boot
    node.ssh.insert_key = false
    node.vm.network "forwarded_port", id: "ssh", guest: 22, host: 2222, disabled: true # create_args publish a free one
    node.vm.provider "docker" do |docker|
      docker.image = inputs["image"]
      docker.name = machine["container"]
      docker.create_args = machine["arguments"]
      docker.cmd = inputs["command"]
      docker.has_ssh = true
      docker.remains_running = true
      docker.stop_timeout = 60
    end
  end

  # Like `stop` of bootstrap/drivers/relay.py: the process frees its ports, and then the lock.
  def self.stop_relay(file)
    return unless File.exist?(file)

    File.open(file) do |held|
      FileUtils.rm_f(file)
      held.flock(File::LOCK_EX)
    end
  end

  # Vagrant replaces the key of the box by one of its own; root gets the environment's, for `bootstrap`.
  VIRTUAL = lambda do |node, machine, inputs|
    node.vm.box = inputs["box"]
    node.vm.hostname = machine["name"]
    node.vm.network "private_network", ip: machine["address"], netmask: inputs["netmask"], hostname: true
    node.vm.provision "shell", path: File.join(ROOT, "vagrant/root_key.sh"), args: [inputs["public_key"]]
    # Vagrant restarts every interface when it sets the host name, before it has configured the private one.
    node.vm.provision "shell", inline: "systemctl reset-failed 'ifup@*.service'"
    node.trigger.after :halt, :destroy do |trigger|
      trigger.name = "close published ports"
      trigger.ruby { Utopia.stop_relay(machine["relay"]) }
    end
    node.vm.provider inputs["provider"] do |virtual|
      virtual.memory = machine["memory"]
      virtual.cpus = machine["cpus"]
    end
  end

  LIBVIRT = lambda do |node, machine, inputs|
    VIRTUAL.call(node, machine, inputs)
    node.vm.boot_timeout = EMULATED_BOOT_SECONDS if inputs["emulated"]
    node.vm.provider "libvirt" do |libvirt|
      libvirt.default_prefix = "utopia-#{inputs['env']}-" # by default the folder's name, which environments share
      libvirt.graphics_type = "none" # by default VNC without a password
      libvirt.random model: "random"
      emulate(libvirt) if inputs["emulated"]
    end
  end

  # The processor of bootstrap/drivers/qemu_machine.py.
  def self.emulate(libvirt)
    libvirt.driver = "qemu"
    libvirt.cpu_mode = "custom"
    libvirt.cpu_model = "qemu64"
    %w[ssse3 sse4.1 sse4.2 popcnt aes].each { |name| libvirt.cpu_feature name: name, policy: "require" }
  end

  VIRTUALBOX = lambda do |node, machine, inputs|
    VIRTUAL.call(node, machine, inputs)
    node.vm.provider "virtualbox" do |virtualbox|
      virtualbox.check_guest_additions = false # no folder is shared
      virtualbox.customize ["modifyvm", :id, "--ioapic", "on", "--rtcuseutc", "on"] # several CPUs need the first
    end
  end

  def self.provider(name)
    { "docker" => DOCKER, "libvirt" => LIBVIRT, "virtualbox" => VIRTUALBOX }.fetch(name)
  end
end
