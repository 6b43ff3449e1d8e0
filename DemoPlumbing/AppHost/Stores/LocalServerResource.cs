namespace AspireElection.AppHost;

/// <summary>
/// A process that runs instead of a declared container. It has the container's name and annotations, including its
/// endpoint, so every reference to the container reaches the process.
/// </summary>
internal sealed class LocalServerResource(IResourceWithConnectionString declared, string command, string workingFolder)
    : ExecutableResource(declared.Name, command, workingFolder), IResourceWithConnectionString
{
    public IResource Declared => declared;

    public override ResourceAnnotationCollection Annotations => declared.Annotations;

    public ReferenceExpression ConnectionStringExpression => declared.ConnectionStringExpression;
}
