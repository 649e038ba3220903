using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.Links;

/// <summary>How the nodes of a cluster reach each other for the store's own traffic: by TCP, or in memory where all of them live in one process.</summary>
internal interface ILinkTransport : IAsyncDisposable
{
    /// <summary>Where other nodes reach this one, such as <c>host:port</c>; null before <see cref="Listen"/>.</summary>
    string? Address { get; }

    /// <summary>What <c>bootstrap.nodes</c> has for this node, <c>host:port</c>, where its actor system has no address; null: that has one.</summary>
    string? NodeAddress => null;

    /// <summary>Null: the links have no TLS.</summary>
    CertificateFiles? Certificates => null;

    /// <summary>Where the links of another node listen; null: that has to be asked of the node.</summary>
    /// <param name="node">As <c>bootstrap.nodes</c> has it.</param>
    string? AddressOf(string node) => null;

    /// <summary>Takes connections from now on, once.</summary>
    /// <param name="accept">Gets each connection, from any thread, and has to end it. Must not throw or wait.</param>
    /// <exception cref="LinkException">Nobody can listen there.</exception>
    void Listen(Action<LinkPipe> accept);

    /// <summary>Connects to a node.</summary>
    /// <param name="address">Its <see cref="Address"/>.</param>
    /// <returns>The connection, which the caller has to end.</returns>
    /// <exception cref="LinkException">Nobody answers there, or not the way that this node's settings ask for.</exception>
    /// <exception cref="OperationCanceledException">Cancelled.</exception>
    Task<LinkPipe> ConnectAsync(string address, CancellationToken cancellation);
}
