using Akka.Event;
using ShardedKv.Actors.Certificates;

namespace ShardedKv.Node.Certificates;

/// <summary>Finds what an operator should know about an HTTPS set-up with which the node can start.</summary>
internal static class HttpsCheck
{
    /// <summary>Loads the files as a starting node does, and also warns of their expiry.</summary>
    /// <param name="announced">The node's <c>http-address</c>.</param>
    /// <exception cref="Actors.Settings.SettingsException">The files cannot be used.</exception>
    public static IEnumerable<string> BeforeStart(HttpTlsSettings? settings, string announced)
    {
        var https = settings is null ? null : new HttpsHandshakes(settings, NoLogger.Instance);
        return Warnings(https, announced).Append(https?.Files.Warning).OfType<string>();
    }

    /// <param name="https">Null if the node has no HTTPS.</param>
    /// <param name="announced">The node's <c>http-address</c>.</param>
    public static IEnumerable<string> Warnings(HttpsHandshakes? https, string announced)
    {
        if (https is null)
        {
            yield break;
        }

        if (https.Settings is { AllowsPlaintext: true, ClientCertificates: ClientCertificateRule.Required })
        {
            yield return $"{HttpTlsSettings.Section}.allow-plaintext is on, so clients can avoid the required "
                + "certificate by using plain HTTP.";
        }

        var own = https.Files.Current.Own;
        if (Uri.TryCreate(HttpsAddress.Of(announced), UriKind.Absolute, out var address)
            && Uri.CheckHostName(address.IdnHost) != UriHostNameType.Unknown
            && !own.MatchesHostname(address.IdnHost))
        {
            yield return $"The HTTPS certificate {PeerCertificate.Shown(own.Subject)} does not name {address.Host}, "
                + "the host that this node announces to clients. Add that host to the certificate, "
                + "or set sharded-kv.node.http-address.";
        }
    }
}
