using System.Diagnostics.Metrics;
using ShardedKv.Actors.Metrics;

namespace ShardedKv.Actors.Certificates;

/// <summary>The gauge of the certificates that a node or client uses.</summary>
internal static class CertificateInstruments
{
    /// <param name="files">Null: the links have no TLS, and there is no gauge.</param>
    public static void Create(Meter meter, CertificateFiles? files)
    {
        if (files is not null)
        {
            Create(meter, () => files.Current.Expiry.At);
        }
    }

    public static void Create(Meter meter, Func<DateTimeOffset> expiry) => meter.CreateObservableGauge(
        "shardedkv.certificate.expiry.timestamp",
        () => new Measurement<long>(expiry().ToUnixTimeSeconds(), NodeMeter.TagOf(meter)),
        "s",
        "Earliest expiry time of the node's certificate or a certificate in its chain, as Unix time");
}
