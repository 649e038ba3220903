using System.Net;
using Akka.Configuration;
using Hocon;
using ShardedKv.Actors;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Discovery;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Http;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Settings;

/// <summary>Turns a node's file into <see cref="NodeSettings"/>.</summary>
internal static class NodeSettingsReader
{
    private const string Section = "sharded-kv";
    private const string ClosingTimeout = "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout";

    /// <summary>The time that a node gets to close its stores after it has handed over its replicas.</summary>
    private static readonly TimeSpan ClosingTime = TimeSpan.FromSeconds(10);

    /// <exception cref="NodeSettingsException">A value is missing, unknown or out of range; names its full path.</exception>
    /// <exception cref="SettingsException">The same, in a section that the extension reads.</exception>
    public static NodeSettings Read(HoconRoot file) => Read(file, NameResolver.Machine);

    internal static NodeSettings Read(HoconRoot file, NameResolver resolver)
    {
        var defaults = Standalone().WithFallback(ShardedKvExtension.DefaultConfig());
        RefuseUnknown(file, defaults);

        var config = AkkaConfig.From(file.Value.GetObject()).WithFallback(defaults);
        var given = Text(config, PathSettings.DataDirectory, "Choose a directory that only this node uses.");
        var directory = Path.GetFullPath(PathSettings.Expand(PathSettings.DataDirectory, given));
        var http = Http(config);
        var remotingHost = Text(config, ClassicTransport.HostPath,
            "Use the address at which the other nodes can reach this node.");
        var remotingPort = Number(config, ClassicTransport.PortPath, 1, IPEndPoint.MaxPort);
        var shownHost = ClassicTransport.AnnouncedHost(config);
        if (DnsBootstrap.Read(new SettingsReader(config, Section)) is { } dns)
        {
            dns.RequireNodeCount();
            config = DnsIdentity.WithAddress(DnsIdentity.WithName(config, directory), resolver);
            remotingHost = config.GetString(ClassicTransport.HostPath);

            // Clients keep a host name, which an HTTPS certificate is more likely to have than an address.
            shownHost = IPAddress.TryParse(shownHost, out _) ? ClassicTransport.AnnouncedHost(config) : shownHost;
        }

        var name = Text(config, Section + ".node.name", "Give each node a unique name, such as n1.");
        RefuseSharedPort(http.EndPoint, remotingHost, remotingPort);
        if (config.GetString(Section + ".node.http-address", "").Length == 0)
        {
            // Nobody reaches a node by the address that stands for all of its own.
            config = config.WithText(Section + ".node.http-address", DnsContacts.IsWildcard(http.EndPoint.Address)
                ? $"{new LinkAddress(shownHost, http.EndPoint.Port)}"
                : $"{http.EndPoint}");
        }

        if (http.Tls is { AllowsPlaintext: false })
        {
            const string announced = Section + ".node.http-address";
            config = config.WithText(announced, HttpsAddress.Of(config.GetString(announced)));
        }

        if (!file.TryGetValue(ClosingTimeout, out _))
        {
            var timeout = new SettingsReader(config, Section).Duration("node.hand-over-max") + ClosingTime;
            config = config.WithText(ClosingTimeout, $"{(long)timeout.TotalMilliseconds}ms");
        }

        _ = Security.SecuritySettings.Read(config);
        config = KeepLinksOff(config, http.EndPoint.Port);
        foreach (var path in (string[])["akka.loglevel", "akka.stdout-loglevel"])
        {
            config = config.WithText(path, LogLevel(config, path));
        }

        // The extension reads the directory itself; relative paths mean the same to both. It also warns of a path that
        // is taken literally, and needs that as it was given.
        config = config.WithText(PathSettings.DataDirectory, GivenPath.Of(given).Warning is null ? directory : given);
        return new NodeSettings(name, directory, http, remotingHost, remotingPort, config)
        {
            Warnings = SettingsWarnings.Of(file.Value.GetObject(), config, Get(config, Section + ".bootstrap.nodes", path => config.GetStringList(path)), name),
            Resolver = resolver,
        };
    }

    private static HttpSettings Http(Config config)
    {
        var host = Text(config, Section + ".http.host", "Choose an IP address to listen on.");
        if (!IPAddress.TryParse(host, out var address))
        {
            throw new NodeSettingsException(
                $"{Section}.http.host: '{host}' is not an IP address; 0.0.0.0 listens on all interfaces.");
        }

        return new HttpSettings(
            new IPEndPoint(address, Number(config, Section + ".http.port", IPEndPoint.MinPort, IPEndPoint.MaxPort)),
            Get(config, Section + ".request.deadline", path => config.GetTimeSpan(path, null, false)),
            (int)Get(config, Section + ".limits.key-bytes-max", path => config.GetByteSize(path) ?? 0),
            (int)Get(config, Section + ".limits.value-bytes-max", path => config.GetByteSize(path) ?? 0),
            Number(config, Section + ".http.connections-max", 1, 1_000_000))
        {
            Tls = HttpTlsSettings.Read(config),
            BrowserHosts = [.. Get(config, Section + ".http.browser-hosts", path => config.GetStringList(path))],
            OwnNames = [.. ((string[])[ClassicTransport.HostPath, ClassicTransport.PublicHostPath])
                .Select(path => config.GetString(path, "")).Where(name => name.Length > 0)],
        };
    }

    internal static Config Standalone()
    {
        using var stream = typeof(NodeSettingsReader).Assembly.GetManifestResourceStream("ShardedKv.Node.stand-alone.conf")!;
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }

    /// <summary>One of the two would find the port taken, by its own process.</summary>
    private static void RefuseSharedPort(IPEndPoint http, string remotingHost, int remotingPort)
    {
        var remoting = remotingHost == "localhost" ? IPAddress.Loopback : IPAddress.TryParse(remotingHost, out var address) ? address : null;
        if (http.Port == remotingPort && (http.Address.Equals(IPAddress.Any) || http.Address.Equals(remoting) || IPAddress.Any.Equals(remoting)))
        {
            throw new NodeSettingsException(
                $"{Section}.http.port: {http.Port} is also used by {ClassicTransport.PortPath}; "
                + "choose different ports.");
        }
    }

    /// <summary>HTTP is the last to listen, and would find its port taken by the links of its own node.</summary>
    private static Config KeepLinksOff(Config config, int httpPort)
    {
        var links = LinkSettings.Read(config);
        return links.Port == 0 || links.Port != httpPort ? config
            : links.IsPortFixed ? throw new NodeSettingsException(
                $"{LinkSettings.Section}.port: {httpPort} is also used by {Section}.http.port; choose different ports.")
            : config.WithText($"{LinkSettings.Section}.port", "0");
    }

    private static string LogLevel(Config config, string path)
    {
        var word = Get(config, path, p => config.GetString(p, ""));
        return LogLevelWord.Read(word)
            ?? throw new NodeSettingsException($"{path}: must be DEBUG, INFO, WARNING, ERROR or OFF, but is '{word}'.");
    }

    /// <summary>A misspelt setting would else be ignored in silence. The SQL journals' sections belong to their plugin, which has settings
    /// that stand nowhere else.</summary>
    private static void RefuseUnknown(HoconRoot file, Config defaults)
    {
        if (!file.TryGetValue(Section, out var section))
        {
            throw new NodeSettingsException($"The file has no section {Section}.");
        }

        foreach (var path in SettingsTree.Leaves(section.GetObject(), Section))
        {
            if (!IsOfPlugin(path) && !defaults.HasPath(path))
            {
                throw new NodeSettingsException($"{path}: there is no such setting{SettingsWarnings.DidYouMean(KnownSettings.All.Nearest(path))}");
            }
        }
    }

    private static bool IsOfPlugin(string path) =>
        path == Section + ".journal.segmented-log.directory"
        || path.StartsWith(Section + ".journal.sqlite.", StringComparison.Ordinal)
        || path.StartsWith(Section + ".journal.postgresql.", StringComparison.Ordinal);

    private static string Text(Config config, string path, string remedy)
    {
        var text = Get(config, path, p => config.GetString(p, ""));
        return text.Length > 0 ? text : throw new NodeSettingsException($"{path}: must be set. {remedy}");
    }

    private static int Number(Config config, string path, int min, int max)
    {
        var text = Get(config, path, p => config.GetString(p, ""));
        int number;
        try
        {
            number = config.GetInt(path);
        }
        catch (Exception failure) when (failure is FormatException or OverflowException or ConfigurationException)
        {
            throw new NodeSettingsException(
                $"{path}: must be a whole number from {min} to {max}, but is '{text}'.", failure);
        }

        return number >= min && number <= max
            ? number
            : throw new NodeSettingsException($"{path}: must be {min} to {max}, but is {number}.");
    }

    private static T Get<T>(Config config, string path, Func<string, T> read)
    {
        try
        {
            return config.HasPath(path) ? read(path) : throw new NodeSettingsException($"{path}: must be set.");
        }
        catch (Exception failure) when (failure is not NodeSettingsException)
        {
            throw new NodeSettingsException($"{path}: cannot be read: {failure.Message}", failure);
        }
    }
}
