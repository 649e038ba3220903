using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Certificates;

/// <summary>Who this node is to the others, and whom it lets in; settings section <c>sharded-kv.links.tls</c>.</summary>
/// <param name="Certificate">A file: PEM, with what lies between it and the authority behind it, or PFX.</param>
/// <param name="Key">A PEM file; empty: the key stands in the certificate's.</param>
/// <param name="Password">Of the key; empty: it has none.</param>
/// <param name="Authority">A PEM file with one certificate or several. Only HTTPS can do without it.</param>
/// <param name="ChecksHostNames">Whether a node's certificate has to name the host that it is connected to by.</param>
internal sealed record TlsSettings(string Certificate, string Key, string Password, string Authority, bool ChecksHostNames)
{
    public const string Section = $"{LinkSettings.Section}.tls";

    /// <summary>How long before a certificate expires the node begins to warn.</summary>
    public TimeSpan ExpiryWarning { get; init; } = TimeSpan.FromDays(30);

    public TlsMode Mode { get; init; } = TlsMode.Require;

    public CertificatePurpose Purpose { get; init; } = CertificatePurpose.Node;

    /// <summary>Whether no file and no password is named.</summary>
    public bool IsEmpty => Certificate.Length + Key.Length + Password.Length + Authority.Length == 0;

    /// <summary>Reads the settings that the sections for links and for HTTPS have in common.</summary>
    public static TlsSettings ReadFiles(SettingsReader read) => new(
        read.FilePath("certificate"), read.FilePath("key"), read.Text("password"), read.FilePath("authority"), false)
    {
        ExpiryWarning = read.Duration("expiry-warning"),
    };

    /// <returns>Null: the settings ask for no TLS.</returns>
    /// <exception cref="SettingsException">They ask for half of it.</exception>
    public static TlsSettings? Read(SettingsReader read)
    {
        var settings = ReadFiles(read) with { ChecksHostNames = read.Switch("check-host-names"), Mode = ModeIn(read) };
        if (settings.Certificate.Length > 0)
        {
            return settings.Authority.Length > 0 ? settings : throw new SettingsException(
                read.Path("authority"),
                "must be set to the PEM file of the certificate authority that issues your nodes' certificates. "
                + "Only nodes with a certificate from that authority are accepted");
        }

        return settings is { IsEmpty: true, Mode: TlsMode.Require } ? null : throw new SettingsException(
            read.Path("certificate"),
            "must be set when any other TLS setting is set; without it, traffic between nodes is not encrypted");
    }

    /// <summary>Without the password.</summary>
    public override string ToString() => $"{Certificate}, trusted authority: {Authority}";

    private static TlsMode ModeIn(SettingsReader read) => read.Text("mode") switch
    {
        "accept" => TlsMode.Accept,
        "prefer" => TlsMode.Prefer,
        "require" => TlsMode.Require,
        var other => throw new SettingsException(
            read.Path("mode"), $"must be accept, prefer or require, but is '{other}'"),
    };
}
