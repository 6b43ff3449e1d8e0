namespace AspireElection.Tests.Servers;

/// <summary>A server that a fault injection can stop, kill, freeze and restart.</summary>
internal interface IFaultableServer
{
    int Port { get; }

    /// <summary>Starts the server and waits until it responds.</summary>
    Task StartAsync();

    /// <summary>Stops the server gracefully and keeps its data.</summary>
    Task StopAsync();

    /// <summary>Stops the server if it is running, and starts it on the same port, with or without its data.</summary>
    Task RestartAsync(bool keepData);

    void Kill();

    void Freeze();

    void Continue();
}
