namespace ShardedKv.Node.Tests.Fakes;

/// <summary>The ways in which the HTTP interface is served.</summary>
public enum Serving
{
    StandAlone,

    /// <summary>Mapped into an application under a prefix, over HTTP/1.1.</summary>
    MappedHttp1,

    /// <summary>The same over HTTP/2, with bodies whose length is not announced.</summary>
    MappedHttp2,

    /// <summary>A stand-alone node over TLS and HTTP/2.</summary>
    StandAloneHttp2,
}
