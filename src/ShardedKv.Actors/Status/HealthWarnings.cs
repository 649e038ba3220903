using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.Status;

/// <summary>Adds to the health of a node or client what is known outside its actors.</summary>
internal static class HealthWarnings
{
    /// <param name="certificates">Null: the links have no TLS.</param>
    public static NodeHealth WarningOf(this NodeHealth health, CertificateFiles? certificates) =>
        health.WarningOf(certificates?.Warning);

    /// <param name="concern">Null if there is nothing to warn of.</param>
    public static NodeHealth WarningOf(this NodeHealth health, string? concern) =>
        (health, concern) switch
        {
            (NodeHealth.Serving serving, { } warning) =>
                serving with { Warning = serving.Warning is { } first ? $"{first}; {warning}" : warning },
            (NodeHealth.NotServing not, { } warning) => new NodeHealth.NotServing($"{not.Reason}; {warning}"),
            _ => health,
        };
}
