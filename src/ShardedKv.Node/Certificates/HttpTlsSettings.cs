using Akka.Configuration;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Node.Certificates;

/// <summary>The settings section <c>sharded-kv.http.tls</c>.</summary>
/// <param name="AllowsPlaintext">Whether the port also serves HTTP without TLS.</param>
internal sealed record HttpTlsSettings(
    TlsSettings Files, ClientCertificateRule ClientCertificates, bool AllowsPlaintext)
{
    public static string Section => CertificatePurpose.HttpsServer.Section;

    /// <returns>Null if the settings name no certificate.</returns>
    /// <exception cref="SettingsException">The section is incomplete or has an invalid value.</exception>
    public static HttpTlsSettings? Read(Config config)
    {
        var read = new SettingsReader(config, Section);
        var files = TlsSettings.ReadFiles(read) with { Purpose = CertificatePurpose.HttpsServer };
        var settings = new HttpTlsSettings(files, RuleIn(read), read.Switch("allow-plaintext"));
        var asksClients = settings.ClientCertificates != ClientCertificateRule.Off;
        if (files.Certificate.Length == 0)
        {
            return files.IsEmpty && !asksClients ? null : throw new SettingsException(
                read.Path("certificate"),
                "must be set when any other HTTPS setting is set; without it, clients' traffic is not encrypted");
        }

        return files.Authority.Length > 0 || !asksClients ? settings : throw new SettingsException(
            read.Path("authority"),
            "must be set to the PEM file of the certificate authority that issues your client certificates");
    }

    private static ClientCertificateRule RuleIn(SettingsReader read) => read.Text("client-certificates") switch
    {
        "off" or "false" or "no" => ClientCertificateRule.Off,
        "optional" => ClientCertificateRule.Optional,
        "required" => ClientCertificateRule.Required,
        var other => throw new SettingsException(
            read.Path("client-certificates"), $"must be off, optional or required, but is '{other}'"),
    };
}

/// <summary>Whether clients are asked for a certificate. One that they present must always be valid.</summary>
internal enum ClientCertificateRule
{
    Off,
    Optional,
    Required,
}
