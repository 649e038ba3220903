using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Links;

/// <summary>Who this node is to the others, and whom it lets in; settings section <c>sharded-kv.links.tls</c>.</summary>
/// <param name="Certificate">A file: PEM, with what lies between it and the authority behind it, or PFX.</param>
/// <param name="Key">A PEM file; empty: the key stands in the certificate's.</param>
/// <param name="Password">Of the key; empty: it has none.</param>
/// <param name="Authority">A PEM file with one certificate or several.</param>
/// <param name="ChecksHostNames">Whether a node's certificate has to name the host that it is connected to by.</param>
internal sealed record TlsSettings(string Certificate, string Key, string Password, string Authority, bool ChecksHostNames)
{
    public const string Section = $"{LinkSettings.Section}.tls";

    /// <summary>How long before a certificate expires the node begins to warn.</summary>
    public TimeSpan ExpiryWarning { get; init; } = TimeSpan.FromDays(30);

    /// <returns>Null: the settings ask for no TLS.</returns>
    /// <exception cref="SettingsException">They ask for half of it.</exception>
    public static TlsSettings? Read(SettingsReader read)
    {
        var settings = new TlsSettings(
            read.Text("certificate"),
            read.Text("key"),
            read.Text("password"),
            read.Text("authority"),
            read.Switch("check-host-names"))
        {
            ExpiryWarning = read.Duration("expiry-warning"),
        };
        if (settings.Certificate.Length > 0)
        {
            return settings.Authority.Length > 0 ? settings : throw new SettingsException(
                read.Path("authority"),
                "must be set to the PEM file of the certificate authority that issues your nodes' certificates. "
                + "Only nodes with a certificate from that authority are accepted");
        }

        return settings.Key.Length + settings.Password.Length + settings.Authority.Length == 0 ? null : throw new SettingsException(
            read.Path("certificate"),
            "must be set when any other TLS setting is set; without it, traffic between nodes is not encrypted");
    }

    /// <summary>Without the password.</summary>
    public override string ToString() => $"{Certificate}, trusted authority: {Authority}";
}
