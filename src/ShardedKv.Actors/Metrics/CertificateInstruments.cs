using System.Diagnostics.Metrics;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Metrics;

/// <summary>The gauge of the certificates that a node or client uses on its links.</summary>
internal static class CertificateInstruments
{
    /// <param name="files">Null: the links have no TLS, and there is no gauge.</param>
    public static void Create(Meter meter, CertificateFiles? files)
    {
        if (files is not null)
        {
            meter.CreateObservableGauge(
                "shardedkv.certificate.expiry.timestamp",
                () => new Measurement<long>(files.Current.Expiry.At.ToUnixTimeSeconds(), NodeMeter.TagOf(meter)),
                "s",
                "Earliest expiry time of the node's certificate or a certificate in its chain, as Unix time");
        }
    }
}
