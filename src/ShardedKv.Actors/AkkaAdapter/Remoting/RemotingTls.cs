using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links.Remoting;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Links;

/// <summary>
/// Secures Akka.Remote's port with the certificates that <c>sharded-kv.links.tls</c> names for the store's own
/// connections. The files are reloaded when they change.
/// </summary>
/// <remarks>
/// <para>
/// A failed handshake closes only its own connection, and never shuts down the actor system.
/// </para>
/// <para>
/// Akka.Remote normally shuts down the actor system when an outgoing TLS handshake fails. In any actor system that runs
/// a node or client node, it logs the failure and retries later instead. This also applies to the application's own
/// connections.
/// </para>
/// </remarks>
public static class RemotingTls
{
    private const string Remoting = ClassicTransport.Section;

    private static readonly string[] _ownCertificate = ["path", "thumbprint", "common-name"];

    /// <summary>
    /// Creates the setup for an actor system: <c>ActorSystem.Create("app", RemotingTls.SetupFor(config))</c>. Add other
    /// setups with <c>And</c>.
    /// </summary>
    /// <param name="config">
    /// The application's whole configuration. It is used unchanged if it has no <c>sharded-kv.links.tls</c>, if it
    /// turns <c>akka.remote.dot-netty.tcp.enable-ssl</c> off, or if it turns that on with a certificate of its own.
    /// </param>
    /// <exception cref="SettingsException">The TLS settings are incomplete, or their files cannot be used.</exception>
    /// <exception cref="NotSupportedException">The store does not work with this version of Akka.NET.</exception>
    public static ActorSystemSetup SetupFor(Config config)
    {
        AkkaVersions.Require();
        return SetupOf(config);
    }

    private static ActorSystemSetup SetupOf(Config config)
    {
        var tls = SettingsIn(config);
        if (tls is null || IsSetOtherwise(config))
        {
            return ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config));
        }

        config = config.WithText($"{Remoting}.enable-ssl", tls.Mode == TlsMode.Accept ? "off" : "on");
        var transport = config.GetString($"{Remoting}.transport-class", RemotingTransport.AkkaClassName);
        if (transport.Replace(" ", "", StringComparison.Ordinal) == RemotingTransport.AkkaClassName)
        {
            config = config.WithText($"{Remoting}.transport-class", RemotingTransport.ClassName);
        }

        if (tls.Mode != TlsMode.Require)
        {
            config = SecondSchemeTransport.EnabledIn(config, Remoting);
        }

        // The store's links read the same files, and say in the log what is wrong with them.
        var files = new CertificateFiles(tls, NoLogger.Instance);
        var handshakes = new LinkTls(files, tls.ChecksHostNames, welcomes: false) { Mode = tls.Mode };
        var forAkka = SslSetupOf(files, tls.ChecksHostNames);
        return ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(config),
            forAkka,
            new RemotingTlsSetup(handshakes, forAkka));
    }

    /// <summary>Checks the certificates as the start of a node does, and also refuses one that a start only warns of
    /// because it does not lead to the node's own authority.</summary>
    /// <returns>A warning if one of them expires soon, otherwise null.</returns>
    /// <exception cref="SettingsException">The section is incomplete, or its files cannot be used.</exception>
    internal static string? Check(Config config)
    {
        var files = SettingsIn(config) is { } tls ? new CertificateFiles(tls, NoLogger.Instance) : null;
        return files?.Current.Distrust is { } distrust
            ? throw new SettingsException($"{TlsSettings.Section}.certificate", distrust)
            : files?.Warning;
    }

    /// <summary>Reads the files again now, if the system has its TLS from <see cref="SetupFor"/>.</summary>
    internal static void Refresh(ActorSystem system)
    {
        if (system.Settings.Setup.Get<RemotingTlsSetup>() is { HasValue: true } setup)
        {
            setup.Value.Handshakes.Files.Refresh();
        }
    }

    private static TlsSettings? SettingsIn(Config config) =>
        TlsSettings.Read(new SettingsReader(config.WithFallback(ShardedKvSettings.Defaults), TlsSettings.Section));

    private static DotNettySslSetup SslSetupOf(CertificateFiles files, bool checksHostNames) =>
        DotNettySslSetup.FromSource(
            TlsCertificateSource.FromCallback(() => files.Current.Own),
            suppressValidation: false,
            requireMutualAuthentication: true,
            validateCertificateHostname: checksHostNames,
            (certificate, chain, peer, errors, log) =>
            {
                var trust = files.Current.Authorities;
                var refusal = PeerCertificate.Refusal(certificate, chain, errors, checksHostNames, trust);
                if (refusal is not null)
                {
                    log.Warning("Akka.Remote rejected the connection with {0}: {1}.", peer, refusal);
                }

                return refusal is null;
            });

    private static bool IsSetOtherwise(Config config) =>
        config.HasPath($"{Remoting}.enable-ssl")
        && (!config.GetBoolean($"{Remoting}.enable-ssl")
            || _ownCertificate.Any(key => config.GetString($"{Remoting}.ssl.certificate.{key}", "").Length > 0));
}
